// The overview: the cache's numbers, the cluster with its findings, and the charts.
import { foldRepeats, mergeEvents } from '../events.ts'
import { html, type Markup } from '../html.ts'
import { describeMissingReports } from '../nodes.ts'
import { linkTo } from '../route.ts'
import { cacheCharts } from './charts.ts'
import { eventText, eventTime } from './events.ts'
import { findingItems } from './health.ts'
import { literal, missingNote, Panel, type ViewProps } from './parts.ts'
import { Tiles } from './tiles.ts'
import { TopologyPicture } from './topology.ts'

const EVENTS_SHOWN = 10

export function Overview(props: ViewProps): Markup {
  const { picture, eventReports } = props
  const title = `${picture.findings.length > 0 ? 'Findings and events' : 'Recent events'}${picture.servedBy === undefined ? '' : ` on ${picture.servedBy}`}`
  // Show the findings beside the nodes. If they were above, a new finding could move a button just as the user clicks it.
  return html`<${Tiles} ...${props} />
    <div class="health">
      <${TopologyPicture} ...${props} />
      <${Panel} title=${title} aside=${html`<a href=${linkTo('events')}>All events</a>`}>
        <ul class="feed" tabindex="0" aria-label=${title}>
          ${findingItems(picture.findings)}
          ${foldRepeats(mergeEvents(eventReports ?? []))
            .slice(0, EVENTS_SHOWN)
            .map(
              (line) =>
                html`<li class="event">
                  ${eventTime(line.event)}<b>${literal(line.event.node)}</b>${eventText(line)}
                </li>`,
            )}
        </ul>
        ${missingNote(eventReports && picture.servedBy === undefined ? describeMissingReports(picture, eventReports) : null)}
      <//>
    </div>
    ${cacheCharts(picture)}`
}

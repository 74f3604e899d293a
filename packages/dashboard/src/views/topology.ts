// The picture of the cluster: nodes by zone or machine, each with its copies of shards.
import { humanBytes, pluralize } from '@quorate/inspection/browser'
import { formatCount } from '../format.ts'
import { html, type Markup } from '../html.ts'
import {
  type CopyState,
  copyStateOf,
  groupNodes,
  isTroubled,
  NODES_MAX,
  operationsOf,
  stateOf,
  toneOf,
} from '../nodes.ts'
import type { CopyOverview, NodeOverview } from '../overview.ts'
import { linkTo } from '../route.ts'
import { replicaProgress, slotProgress } from './moves.ts'
import { badge, literal, onSingleClick, Panel, type ViewProps } from './parts.ts'

const COPIES_SHOWN = 32
const copyLabels: Readonly<Record<CopyState, string>> = {
  leader: 'leader',
  follower: 'follower',
  behind: 'catching up',
  down: 'down',
}

export function TopologyPicture(props: ViewProps): Markup {
  const { nodes, shards, replicaMoves, slotMoves, demo } = props.picture
  const isLarge = nodes.length > NODES_MAX
  const busiest = Math.max(1, ...nodes.map((node) => operationsOf(node) ?? 0))
  const labels = isLarge ? { follower: 'idle', leader: 'busy', trouble: 'in trouble' } : copyLabels
  const canAdd = slotMoves === null && shards > 0
  const addShard = (): void => {
    const question = `Add a shard to the ${shards} that the cluster has? Slots and their keys will move to it.`
    if (canAdd && confirm(question)) props.onAction(`add-shard?shards=${shards}`)
  }
  const aside = html`<ul class="legend">
      ${Object.entries(labels).map(([state, label]) => html`<li><span class=${`copy ${state}`}></span>${label}</li>`)}
    </ul>
    ${demo !== undefined && html`<button type="button" id="add-shard" class="small" aria-disabled=${!canAdd} onClick=${onSingleClick(addShard)}>Add shard</button>`}`
  return html`<${Panel}
    title=${`${pluralize(nodes.length, 'node')}, ${shards === 0 ? 'shards unknown' : pluralize(shards, 'shard')}`}
    aside=${aside}
  >
    <div class="groups">
      ${groupNodes(nodes).map(
        ({ title, nodes: members }) =>
          html`<div key=${title} style=${{ '--nodes': String(Math.min(members.length, isLarge ? 1 : 4)) }}>
            ${title !== '' && html`<h3>${literal(title)}</h3>`}
            <ul class=${isLarge ? 'squares' : 'nodes'}>
              ${members.map((node) => (isLarge ? nodeSquare(node, busiest) : nodeCard(node, props)))}
            </ul>
          </div>`,
      )}
    </div>
    ${replicaMoves !== null && replicaProgress(replicaMoves)} ${slotMoves !== null && slotProgress(slotMoves)}
  <//>`
}

export function nodeCard(node: NodeOverview, { picture, onAction }: ViewProps): Markup {
  const { name, machine, memoryBytes } = node
  const copies = picture.placement.flatMap(({ shard, copies: all }) =>
    all.filter((copy) => copy.node === name).map((copy) => copyChip(shard, copy, String(shard))),
  )
  const order = picture.demo?.processes.find((process) => process.name === name)?.order ?? null
  const action = order === 'kill' ? 'kill -9' : 'Start'
  const act = (): void => onAction(`${order}?node=${encodeURIComponent(name)}`)
  const facts = isTroubled(node)
    ? [stateOf(node)]
    : [
        `${formatCount(operationsOf(node))} ops/s`,
        `memory ${humanBytes(memoryBytes)}`.replaceAll(' ', '\u00A0'),
      ]
  return html`<li key=${name} class=${`node ${toneOf(node)}`}>
    <header>
      <i class="dot"></i><b>${literal(name)}</b>
      ${toneOf(node) === 'warn' && badge(stateOf(node), 'warn')}
      ${order !== null && html`<button type="button" class=${`small ${order}`} aria-label=${`${action} ${name}`} onClick=${onSingleClick(act)}>${action}</button>`}
    </header>
    <p class="copies">
      ${copies.slice(0, COPIES_SHOWN)}
      ${copies.length > COPIES_SHOWN && html`<a href=${linkTo('cluster', { node: name })}>${`+${copies.length - COPIES_SHOWN}`}</a>`}
    </p>
    <p class="note">
      ${literal(facts.concat(machine ?? [], node.isPreferred === true ? 'preferred leader' : []).join(' · '))}
    </p>
  </li>`
}

export function copyChip(shard: number, copy: CopyOverview, text: string): Markup {
  const state = copyStateOf(copy)
  const label = `shard ${shard} on ${copy.node}: ${copyLabels[state]}${copy.lag === null ? '' : `, ${copy.lag} log entries behind`}`
  return html`<span key=${text} class=${`copy ${state}`} role="img" aria-label=${label} title=${label}>
    ${literal(text)}${state === 'behind' && html`<small>${`lag ${formatCount(copy.lag)}`}</small>`}
  </span>`
}

/**
 * Draws a node as a square. Only unhealthy nodes are tab stops, so that keyboard users need not step through hundreds. They can find the
 * other nodes by name in the cluster view.
 */
function nodeSquare(node: NodeOverview, busiest: number): Markup {
  const label = `${node.name}: ${stateOf(node)}, ${formatCount(operationsOf(node))} ops/s`
  return html`<li key=${node.name}>
    <a
      href=${linkTo('cluster', { node: node.name })}
      class=${isTroubled(node) ? 'trouble' : ''}
      tabindex=${isTroubled(node) ? 0 : -1}
      style=${{ '--load': `${15 + (85 * (operationsOf(node) ?? 0)) / busiest}%` }}
      aria-label=${label}
      title=${label}
    ></a>
  </li>`
}

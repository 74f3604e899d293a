// The report's CSS, for light and dark mode. Programs that embed timelines in their own pages use `palette` and `laneStyle`.

/** The colours that the styles use, as variables. */
export const palette = `
:root {
  color-scheme: light dark;
  --paper: #fff; --ink: #1c2128; --quiet: #57606a; --line: #d0d7de; --faint: #eaeef2;
  --ok: #1a7f37; --illegal: #b42318; --unknown: #9a6700;
  --dot: #1f6fc5; --bar: #cfe5ff; --evidence: #ffd98a; --suspect: #f5a299; --fault: #7a4fc4; --fault-ink: #5b3a9b
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --paper: #15181d; --ink: #e4e8ee; --quiet: #9aa5b1; --line: #3a424c; --faint: #262c34;
    --ok: #2f9e4f; --illegal: #d8493c; --unknown: #b98314;
    --dot: #6cb2ff; --bar: #27486b; --evidence: #7d5b12; --suspect: #a3392f; --fault: #a98be0; --fault-ink: #c9b5f0
  }
}
`

export const laneStyle = `
.legend span { padding: .1em .5em; border: 1px solid var(--quiet); border-radius: 3px; margin-right: .6em }
.legend .suspect { background: var(--suspect) } .legend .evidence { background: var(--evidence) }
.legend .open { border-style: dashed } .legend .fault { background: color-mix(in srgb, var(--fault) 20%, transparent) }
.lanes { font: 11px ui-monospace, monospace; margin: .8em 0; fill: var(--ink) }
.lanes line { stroke: var(--faint) } .lanes .time, .lanes .process { fill: var(--quiet) }
.bar rect { fill: var(--bar); stroke: var(--quiet); stroke-width: .7 }
.bar.open rect { stroke-dasharray: 4 3; fill-opacity: .45 }
.bar.evidence rect { fill: var(--evidence) }
.bar.suspect rect { fill: var(--suspect); stroke: var(--illegal); stroke-width: 2 }
.lanes .fault rect { fill: var(--fault); fill-opacity: .14 } .lanes .fault text { fill: var(--fault-ink) }
`

const plotStyle = `
.plot { display: block; min-width: 42rem; max-width: 66rem; margin: .5em 0; font-size: 13px; fill: var(--ink) }
.plot text { dominant-baseline: central } .plot line { stroke: var(--line) }
.plot .tick { fill: var(--quiet) } .plot .kind { fill: var(--fault-ink) }
.period rect { fill: var(--fault) } .period .shade { fill-opacity: .1 } .period text { fill: var(--paper); font-size: 11px }
.plot path { fill: none; stroke-width: 1.5; stroke-linecap: round }
.plot .ok { stroke: var(--dot); stroke-width: 2.6; stroke-opacity: .7 } .plot .key.ok { stroke-width: 5 }
.plot .fail { stroke: var(--illegal) } .plot .info { stroke: var(--unknown) }
`

export const style: string = `${palette}${laneStyle}${plotStyle}
body { font: 15px/1.5 system-ui, sans-serif; margin: 0; color: var(--ink); background: var(--paper) }
main { max-width: 82rem; margin: auto; padding: 1.5rem }
h1 { font-size: 1.5rem; margin: 0 0 .6rem } h2 { font-size: 1.25rem; margin: 2rem 0 .6rem } h3 { font-size: 1rem; margin: 1.2rem 0 0 }
h1, h2, p, dd, pre { overflow-wrap: anywhere } p { margin: .6em 0; max-width: 52rem }
.summary { font-size: 1.25rem; font-weight: 600; margin-bottom: 0 }
pre { white-space: pre-wrap; background: var(--faint); padding: .3em .6em; border-radius: .3em }
dl { display: flex; flex-wrap: wrap; gap: .1rem 1.6rem; margin: .6em 0 } dl div { display: flex; gap: .5rem }
dt { color: var(--quiet) } dd { margin: 0 }
.mark { padding: .05em .45em; border-radius: .25em; white-space: nowrap; color: #fff; background: var(--unknown) }
.mark.ok { background: var(--ok) } .mark.illegal, .mark.suspect { background: var(--illegal) }
.scroll { overflow: auto; max-height: 80vh } .scroll .lanes { width: 100%; min-width: 58rem; height: auto }
table { border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { text-align: left; vertical-align: top; padding: .2rem 1.1rem .2rem 0; border-bottom: 1px solid var(--faint) }
td { max-width: 30rem; overflow-wrap: break-word }
th { position: sticky; top: 0; background: var(--paper); color: var(--quiet); font-weight: 500 }
@media print { .scroll { max-height: none; overflow: visible } * { print-color-adjust: exact } }
`

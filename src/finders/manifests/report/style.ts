/** The CSS that the manifest report adds to that of the chaos report. Pod bars keep their colours and dark text in light and dark mode. */
export const manifestStyle = `
figure { margin: 12px 0 0 }
figure svg { min-width: 640px }
figcaption { color: var(--soft); font-size: 13px }
.legend { margin: 0 0 4px }
.legend span { margin-right: 10px; white-space: nowrap }
.legend i { width: 14px; margin-left: 0; border-radius: 2px; background: var(--state) }

.ready { --state: #62c796 }
.starting { --state: #9ccbfa }
.pending { --state: #f5c04a }
.terminating { --state: #bba6f5 }
.down { --state: #f2706b }
.finished { --state: #b4bcc7 }
.cordoned { --state: #e8901a66 }
.stopped { --state: #d62f2f59 }

.row rect, .row path { fill: var(--state) }
.row .stopped { stroke: var(--bad) }
.row .cordoned { stroke: var(--warn); stroke-dasharray: 3 2 }
.row .frame { fill: none; stroke: var(--line) }
.band { fill: #8090a81f }
.clear { fill: transparent }
.tick { stroke: var(--soft) }
.middle { text-anchor: middle }
svg .pod { font-size: 10px; fill: #12161b }
svg .zone { font-weight: 600 }
svg .phase, svg .label { fill: var(--ink) }
.moment { stroke: var(--ink); stroke-dasharray: 2 3; opacity: .5 }
circle { fill: var(--ink) }
svg .number { fill: var(--paper); font-weight: 600 }
`

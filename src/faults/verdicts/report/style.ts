/** The report's CSS. It follows the reader's light or dark colour scheme. */
export const style = `
:root{color-scheme:light dark;--ink:#1b1f24;--soft:#667080;--line:#d9dee5;--paper:#fff;--card:#f5f7fa;--good:#1a7f4b;--bad:#c62f2f;--warn:#b7791f;--fault:#7c5cff;--shade:#7c5cff18}
@media(prefers-color-scheme:dark){:root{--ink:#e7ebf0;--soft:#93a0b0;--line:#333c48;--paper:#12161b;--card:#1b2129;--good:#3fcf8e;--bad:#ff6b6b;--warn:#f0b429;--fault:#a18cff;--shade:#a18cff20}}
body{margin:0;background:var(--paper);color:var(--ink);font:15px/1.5 system-ui,sans-serif}
main{max-width:1000px;margin:0 auto;padding:32px 20px 64px}
h1{margin:0;font-size:28px}h2{margin:36px 0 8px;font-size:18px}
.verdict{display:inline-block;margin:8px 0;padding:4px 12px;border-radius:6px;color:#fff;background:var(--soft);font-weight:600}
.verdict.passed{background:#1a7f4b}.verdict.failed{background:#c62f2f}.verdict.inconclusive,.verdict.aborted{background:#976411}
.meta{margin:0;color:var(--soft)}
.reasons{color:var(--bad)}
.cards{display:flex;flex-wrap:wrap;gap:10px;margin:12px 0}
.cards div{flex:1 1 110px;padding:12px;border-radius:8px;background:var(--card)}
.cards b{display:block;font-size:20px;font-variant-numeric:tabular-nums}.cards span{color:var(--soft);font-size:13px}
.cards .alarm{flex-basis:170px;background:#c62f2f}.cards .alarm *{color:#fff}
svg{display:block;width:100%;height:auto;margin:6px 0}
svg text{font:11px system-ui,sans-serif;fill:var(--soft)}.label{text-anchor:end}
.grid{stroke:var(--line)}
rect.fault{fill:var(--fault)}rect.down,rect.outage{fill:var(--bad)}rect.probe,rect.restart{fill:var(--warn)}rect.log{fill:var(--soft);stroke:var(--paper)}pre[id]{scroll-margin-top:40px}rect.shade{fill:var(--shade)}
.acknowledged{fill:var(--good);background:var(--good)}.refused{fill:var(--warn);background:var(--warn)}.unknown,.lost{fill:var(--bad);background:var(--bad)}
circle{opacity:.75}
.legend{margin:0 0 0 18%;color:var(--soft);font-size:13px}.legend i{display:inline-block;width:9px;height:9px;margin:0 5px 0 14px;border-radius:5px}
.scroll{overflow-x:auto}table{border-collapse:collapse;width:100%;font-size:14px}
th,td{padding:5px 10px 5px 0;border-bottom:1px solid var(--line);text-align:left;vertical-align:top;overflow-wrap:break-word}th{color:var(--soft);font-weight:500;white-space:nowrap}td:first-child{white-space:nowrap}
polyline.curve{fill:none;stroke:var(--fault);stroke-width:1;opacity:.55}
.mark{font-style:normal;font-weight:700;margin-right:8px}.mark.good{color:var(--good)}.mark.bad{color:var(--bad)}
details{margin-top:36px}details.inline{margin-top:4px}summary{cursor:pointer;color:var(--soft)}pre{overflow:auto;padding:14px;border-radius:8px;background:var(--card);font-size:12px}
header, .finding, li { overflow-wrap: anywhere }
.finding { margin: 10px 0; padding: 10px 14px; border: 1px solid var(--line); border-left: 4px solid var(--soft); border-radius: 8px }
.finding.failing { border-left-color: var(--bad) }
.finding > summary { color: var(--ink) }
.finding > summary b { font-weight: 600 }
.finding > summary span { display: block; color: var(--soft); font-size: 13px }

dl { display: grid; grid-template-columns: max-content minmax(0,1fr); gap: 6px 16px; margin: 12px 0; font-size: 14px }
dt { color: var(--soft) }
dd { margin: 0 }
dd pre { margin: 0; padding: 8px 10px; white-space: pre-wrap }
dd ol { margin: 0; padding-left: 26px }
dd li.meta { list-style: none }
pre span { display: block; padding-left: var(--indent); text-indent: calc(-1*var(--indent)) }
dd li span { margin-right: 6px; color: var(--soft); font-variant-numeric: tabular-nums }
@media (max-width: 520px) {
  dl { display: block }
  dt { margin-top: 8px }
}
`

/** The viewer's style sheet. Colours are variables, so that the canvas draws with the same ones: see scene.ts. */
export const viewerStyle = `
:host {
  --trace-bg: light-dark(#fbfbfd, #12151b); --trace-panel: light-dark(#ffffff, #191d25);
  --trace-ink: light-dark(#1d2129, #e6e9f0); --trace-soft: light-dark(#667085, #98a2b3);
  --trace-faint: light-dark(#d5d9e2, #313845); --trace-hover: light-dark(#eef1f7, #252b36);
  --trace-accent: light-dark(#3457d5, #8ea8ff); --trace-call: light-dark(#3457d5, #8ea8ff);
  --trace-result: light-dark(#0d8a72, #46c7ab); --trace-failure: light-dark(#c8322b, #ff7a70);
  --trace-cast: light-dark(#8a4fbf, #c49bf0); --trace-open: light-dark(#a86200, #e9a94b);
  --trace-item: light-dark(#3f8f2f, #8fce78); --trace-credit: light-dark(#98a0b0, #5d6779);
  --trace-cancel: light-dark(#b3576b, #e38ba0); --trace-end: light-dark(#98a0b0, #6b7588);
  --trace-close: light-dark(#a86200, #e9a94b); --trace-alive: light-dark(#c3c9d5, #3d4656);
  --trace-life: light-dark(#23903c, #57c46d); --trace-good: light-dark(#23903c, #57c46d);
  --trace-bad: light-dark(#d92d20, #ff6259); --trace-fault: light-dark(#b54708, #ff9f43);
  --trace-note: light-dark(#667085, #98a2b3); --trace-past: light-dark(#3457d5, #8ea8ff);
  --trace-future: light-dark(#c05a00, #ffb066); --trace-band: light-dark(#fdecea, #3a1d1f);
  --trace-match: light-dark(#ffe58a, #453a12); --trace-mark: light-dark(#f2c200, #f2c200);
  --trace-fault-band: light-dark(#fef0d9, #3a2a14); --trace-leader: light-dark(#9fe0b4, #1f6b3d);
  --trace-candidate: light-dark(#fdd587, #7a5410); --trace-pre-candidate: light-dark(#fbe9c2, #4d3d1c);
  --trace-follower: light-dark(#e1e7f3, #2a3345); --trace-change: light-dark(#fff0b3, #4a3f14);
  container-type: inline-size; display: flex; flex-direction: column; min-height: 0; background: var(--trace-panel); color: var(--trace-ink);
  font: 13px/1.45 Inter, system-ui, -apple-system, "Segoe UI", "DejaVu Sans", sans-serif;
}
* { box-sizing: border-box; }
#heading { padding: 12px 14px 2px; }
h1 { display: inline; font-size: 18px; font-weight: 650; margin: 0 12px 0 0; }
#origin { color: var(--trace-soft); }
#question { margin: 2px 0 0; font-size: 14px; }
#toolbar { display: flex; flex-wrap: wrap; gap: 6px 10px; align-items: center; padding: 8px 14px; border-bottom: 1px solid var(--trace-faint); }
#toolbar > :last-child { margin-left: auto; }
button, .button, select, input { font: inherit; color: inherit; background: var(--trace-panel); border: 1px solid var(--trace-faint); border-radius: 6px; padding: 3px 9px; }
button, .button, select { cursor: pointer; }
button:hover, .button:hover { background: var(--trace-hover); }
button:disabled { opacity: .45; cursor: default; }
button[aria-pressed="true"] { background: var(--trace-accent); border-color: var(--trace-accent); color: var(--trace-bg); }
:focus-visible { outline: 2px solid var(--trace-accent); outline-offset: 1px; }
.button input { position: absolute; opacity: 0; width: 1px; height: 1px; }
.button:focus-within { outline: 2px solid var(--trace-accent); }
.group { display: inline-flex; gap: 4px; align-items: center; }
#search { width: clamp(110px, 100cqw - 930px, 170px); }
#found { color: var(--trace-soft); font-variant-numeric: tabular-nums; text-align: right; }
#banner { padding: 8px 14px; border-bottom: 1px solid var(--trace-faint); background: var(--trace-match); }
#banner button { margin-left: 8px; }
#banner pre { margin: 2px 0 0; font: 12px/1.5 ui-monospace, "DejaVu Sans Mono", monospace; white-space: pre-wrap; }
#body { flex: 1; min-height: 0; display: flex; }
#main { flex: 1; min-width: 0; min-height: 0; display: flex; flex-direction: column; }
#stage { flex: 1; min-height: 0; position: relative; overflow: hidden; }
#states { flex: none; max-height: 42%; overflow: auto; padding: 6px 8px; border-top: 1px solid var(--trace-faint); display: flex; flex-wrap: wrap; gap: 4px 22px; align-items: start; }
#states h2 { flex-basis: 100%; margin: 0 6px; font-size: 12px; font-weight: 400; color: var(--trace-soft); }
#states table { border-collapse: collapse; }
#states th, #states td { padding: 1px 6px; text-align: left; vertical-align: baseline; }
#states th { white-space: nowrap; }
#states thead th { font-size: 12px; font-weight: 400; color: var(--trace-soft); border-bottom: 1px solid var(--trace-faint); }
#states td, #details pre { font: 12px/1.5 ui-monospace, "DejaVu Sans Mono", monospace; overflow-wrap: break-word; }
#states td { max-width: 440px; }
#states .selected th { color: var(--trace-accent); }
#states .down, #states .before { color: var(--trace-soft); }
#states .changed { background: var(--trace-change); }
#details pre { margin: 4px 0 8px; padding: 5px 9px; max-height: 260px; overflow: auto; border-radius: 6px; white-space: pre-wrap; background: var(--trace-hover); }
#details pre.changes { background: var(--trace-change); }
#diagram { position: absolute; inset: 0 48px 0 0; width: calc(100% - 48px); height: 100%; outline-offset: -2px; cursor: default; }
#map { position: absolute; inset: 0 0 0 auto; width: 48px; height: 100%; border-left: 1px solid var(--trace-faint); cursor: pointer; }
#tip { position: absolute; pointer-events: none; max-width: 420px; padding: 5px 9px; background: var(--trace-panel); border: 1px solid var(--trace-faint); border-radius: 6px; box-shadow: 0 3px 12px #0003; font-size: 12px; overflow-wrap: anywhere; }
aside { flex: none; width: clamp(250px, 24%, 310px); overflow: auto; border-left: 1px solid var(--trace-faint); background: var(--trace-panel); padding: 0 14px 14px; }
aside > details { border-top: 1px solid var(--trace-faint); padding: 8px 0; }
aside summary { cursor: pointer; font-weight: 600; }
aside details > label { display: block; margin: 6px 0; }
aside details[open] > summary { margin-bottom: 6px; }
aside select, aside details > input { width: 100%; }
#details { padding: 10px 0; min-height: 200px; }
#details h2 { font-size: 14px; margin: 0 0 2px; overflow-wrap: anywhere; }
#details p { margin: 2px 0 8px; color: var(--trace-soft); overflow-wrap: anywhere; }
#details .detail { color: inherit; white-space: pre-line; }
#details h2::first-letter { text-transform: uppercase; }
#details .violation, #details .crashed { color: var(--trace-bad); }
#details .fault { color: var(--trace-fault); }
#details dl { display: grid; grid-template-columns: 84px 1fr; gap: 3px 8px; margin: 8px 0; }
#details dt { color: var(--trace-soft); }
#details dd { margin: 0; overflow-wrap: anywhere; }
#details .actions { display: flex; flex-wrap: wrap; gap: 5px; }
#details .clock { display: grid; grid-template-columns: 1fr auto; gap: 0 10px; font-size: 12px; font-variant-numeric: tabular-nums; max-height: 162px; margin: 4px 0 8px; overflow: auto; border: 1px solid var(--trace-faint); border-radius: 6px; padding: 5px 9px; }
#details .clock b { font-weight: 650; color: var(--trace-accent); }
.chips { display: flex; flex-wrap: wrap; gap: 5px; }
.chips button { padding: 1px 8px; border-radius: 11px; font-size: 12px; }
.chips button::before { content: ""; display: inline-block; width: 8px; height: 8px; border-radius: 50%; margin-right: 5px; background: var(--dot); }
.chips button[aria-pressed="true"] { background: var(--trace-hover); color: var(--trace-ink); border-color: var(--trace-soft); }
.chips button[aria-pressed="false"] { opacity: .5; text-decoration: line-through; }
#actors label { display: flex; gap: 6px; align-items: baseline; }
#actors span { margin-left: auto; color: var(--trace-soft); font-variant-numeric: tabular-nums; }
#actors input { margin: 0; }
#status { flex: none; height: 24px; padding: 3px 14px; border-top: 1px solid var(--trace-faint); background: var(--trace-panel); color: var(--trace-soft); font-size: 12px; font-variant-numeric: tabular-nums; white-space: nowrap; overflow: hidden; text-overflow: ellipsis; }
dialog { border: 1px solid var(--trace-faint); border-radius: 10px; background: var(--trace-panel); color: var(--trace-ink); }
dialog::backdrop { background: #0006; }
dialog h2 { margin-top: 0; font-size: 15px; }
dialog td { padding: 3px 12px 3px 0; }
kbd { margin-right: 4px; border: 1px solid var(--trace-faint); border-bottom-width: 2px; border-radius: 4px; padding: 0 5px; font: 12px ui-monospace, "DejaVu Sans Mono", monospace; }
[hidden] { display: none !important; }
@container (max-width: 760px) { #body { flex-direction: column; } aside { width: auto; max-height: 35%; } }
:host([data-compact]) :is(#heading, #toolbar, #status, #map, aside > details, #details > :not(h2, .value, .detail, .changes)) { display: none; }
:host([data-compact]) aside:not(:has(.value, .changes, .detail:not(:empty))), :host([data-stateless]) #states { display: none; }
:host([data-compact]) #diagram { width: 100%; }
:host([data-compact]) #body { flex-direction: column; }
:host([data-compact]) aside { width: auto; max-height: 20%; padding-bottom: 0; border-left: 0; border-top: 1px solid var(--trace-faint); }
:host([data-compact]) #details { min-height: 0; padding: 4px 0 0; }
:host([data-compact]) #details h2 { display: inline; margin-right: 6px; font-size: 12px; }
:host([data-compact]) #details pre { margin: 0 0 3px; padding: 0 5px; max-height: none; }
:host([data-compact]) #details .value { display: inline; white-space: normal; }
:host([data-compact]) { container-type: size; }
:host([data-compact]) .inspecting aside { max-height: 50%; }
@container (height < 380px) { :host([data-compact]) #body:not(.inspecting) aside { display: none; } }
`

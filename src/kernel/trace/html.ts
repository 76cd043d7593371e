/** Exports a run as one self-contained HTML file that includes the viewer (viewer/) and needs no network. */
import { producerOf } from '../../base/version.js'
import { originOf, type TraceFile } from './event.js'
import { packTrace } from './pack.js'

export interface HtmlOptions {
  /** The viewer's bundled script, from drivers/viewer-script.ts. */
  readonly script: string
  /** A second run, to be compared with the first. */
  readonly other?: TraceFile
}

export function formatHtml(file: TraceFile, { script, other }: HtmlOptions): string {
  const runs = [file, ...(other ? [other] : [])].map(packTrace)
  const title = file.header.title ?? originOf(file.header)
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escaped(title)} · ${escaped(producerOf(file.header))}</title>
<link rel="icon" href="data:,">
<style>html, body, #viewer { height: 100%; margin: 0; color-scheme: light dark; }</style>
</head>
<body>
<main id="viewer"></main>
<script type="application/json" id="runs">${JSON.stringify(runs).replaceAll('<', '\\u003c')}</script>
<script type="module">${script.replaceAll('</script', '<\\/script')}</script>
</body>
</html>
`
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
}

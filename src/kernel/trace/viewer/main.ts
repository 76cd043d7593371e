/** The entry point of the exported page (html.ts). */
import { type PackedTrace, unpackTrace } from '../pack.js'
import { element } from './dom.js'
import { TraceViewer } from './viewer.js'

const [first, second] = (JSON.parse(element(document, 'runs').textContent ?? '[]') as PackedTrace[]).map(unpackTrace)
if (first) {
  const viewer = new TraceViewer(element(document, 'viewer'), first)
  if (second) viewer.compare(second)
}

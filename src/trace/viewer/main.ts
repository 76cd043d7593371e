/** The entry point of the exported page (html.ts). */
import { type PackedTrace, unpackTrace } from '../pack.js'
import { element, page } from './dom.js'
import { TraceViewer } from './viewer.js'

const [first, second] = (JSON.parse(element(page, 'runs').textContent ?? '[]') as PackedTrace[]).map(unpackTrace)
if (first) {
  const viewer = new TraceViewer(element(page, 'viewer'), first)
  if (second) viewer.compare(second)
}

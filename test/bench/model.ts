/** The model checker on the Paxos of docs/guides/actors.md: the time to find and shrink its bug, and the speed of exhaustive search. */
import { readFileSync } from 'node:fs'
import { check } from '../../src/entry/actors.js'
import { report } from './report.js'

const guide = readFileSync(new URL('../../../docs/guides/actors.md', import.meta.url), 'utf8')
const entry = JSON.stringify(new URL('../../src/entry/actors.js', import.meta.url).href)
const code = /```js\n\/\/ paxos\.mjs\n([\s\S]*?)```/.exec(guide)[1].replace("'troupe/actors'", entry)
const { default: paxos } = await import(`data:text/javascript,${encodeURIComponent(code)}`)

async function timed(options) {
  const startedAt = performance.now()
  return { result: await check(paxos, options), ms: performance.now() - startedAt }
}

const random = await timed({})
if (random.result.outcome !== 'failed') throw new Error(random.result.summary)
report({ bench: 'model', what: 'find and shrink the forgotten promise', unit: 'ms' }, [random.ms])
const { result, ms } = await timed({ exhaustive: true })
report({ bench: 'model', what: 'states visited by exhaustive search', unit: '1/s' }, [result.covered.states / (ms / 1000)])

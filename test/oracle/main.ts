/**
 * `npm run oracle`: compares Troupe with the kube-apiserver in TROUPE_UPSTREAM_BIN, and prints the differences and a summary. `--json`
 * prints them as JSON. Exits with 1 unless every status and 99 % of the messages are the same, and with 2 if it could not compare.
 */
import { parseArgs } from 'node:util'
import { noReference } from '../api/reference.js'
import { compare, type Score } from './compare.js'
import { noOracle, Servers } from './servers.js'

function print(release: string, scores: Record<string, Score>): void {
  for (const [area, { different }] of Object.entries(scores))
    for (const { name, text } of different) console.log(`${area}: ${name}\n${text.replace(/^(.{0,600}).*/gm, '    $1')}`)
  console.log(`\nThe same as kube-apiserver ${release} (differences above are upstream → Troupe):`)
  for (const [area, { compared, different }] of Object.entries(scores)) {
    const same = compared - different.length
    console.log(`${area.padEnd(10)} ${same} of ${compared} (${Math.floor((1000 * same) / compared) / 10} %)`)
  }
}

const servers = new Servers()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void servers.stop().finally(() => process.exit(2)))
try {
  const { json } = parseArgs({ options: { json: { type: 'boolean' } } }).values
  if (noOracle || noReference) throw new Error(noOracle || String(noReference))
  const { release, ...both } = await servers.start()
  const scores = await compare(both)
  if (json) console.log(JSON.stringify({ release, ...scores }))
  else print(release, scores)
  const { status, message } = scores
  process.exitCode = status.different.length === 0 && message.different.length <= message.compared / 100 ? 0 : 1
} catch (error) {
  console.error(`Cannot compare: ${(error as Error).message}`)
  process.exitCode = 2
} finally {
  await servers.stop()
}

/** The process that part.ts starts on the test hosts' network. It takes a PodsRequest and prints the results, both as JSON. */
import { enterHostNetwork } from '../../support/hosts.js'
import { comparePods } from './compare.js'
import type { PodsRequest } from './part.js'
import { sequenceNamed } from './sequences.js'
import { Testbed } from './testbed.js'

await enterHostNetwork()
const { names, self, shrunkMax }: PodsRequest = JSON.parse(process.argv[2])
const testbed = new Testbed()
try {
  const { release, ...nodes } = await testbed.start(self)
  const scores = await comparePods(self ? { ...nodes, simulated: nodes.troupe } : nodes, names.map(sequenceNamed), shrunkMax)
  const leaked = await testbed.leaks()
  const cleanup = { compared: self ? 0 : 1, different: leaked.length > 0 ? [{ name: 'left on the node', text: leaked.join('\n') }] : [] }
  console.log(JSON.stringify({ release, scores: { ...scores, cleanup } }))
} finally {
  await testbed.stop()
}

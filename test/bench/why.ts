/**
 * The cost of recording causes: write throughput with the default history, as a ratio to the same cluster with `whyHistory: 0`. The goal is
 * at least 0.97. Both clusters run at once, and a separate client process loads them in alternating slices.
 *
 * Usage: `node dist/test/bench/why.js [ROUNDS]`. The default is 40 rounds, after as many to warm up, which fills the history.
 */
import { readFileSync } from 'node:fs'
import { createCluster } from '../../src/library/index.js'
import { runProgram } from './child.js'
import { accessOf, ask, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { report } from './report.js'
import { casesFor, own } from './requests.js'

const connectionCount = 16
const requestsPerSlice = 20

async function main(rounds = '40'): Promise<void> {
  await using recording = await createCluster({ fsync: true })
  await using plain = await createCluster({ fsync: true, whyHistory: 0 })
  const args = ['load', rounds, recording.kubeconfigPath, plain.kubeconfigPath]
  await runProgram('why', args, (line) => process.stdout.write(`${line}\n`), 800_000)
}

async function connectTo(kubeconfig: string) {
  const access = accessOf(readFileSync(kubeconfig, 'utf8'))
  const connections = await connectAll(access, connectionCount, connectHttp2)
  await ask(connections[0], 'POST', '/api/v1/namespaces', { metadata: { name: own('changed') } })
  const writes = casesFor({ access, label: '' }).filter(({ what }) => ['create', 'update', 'delete'].includes(what))
  return { connections, cases: [...writes.slice(0, 2), await podUpdates(connections), ...writes.slice(2)] }
}

/** A larger object, for which comparing the fields costs more. */
async function podUpdates(connections) {
  const pods = `/api/v1/namespaces/${own('changed')}/pods`
  const env = Array.from({ length: 20 }, (_, i) => ({ name: `VARIABLE_${i}`, value: 'x'.repeat(20) }))
  const spec = { schedulerName: 'none', containers: ['a', 'b'].map((name) => ({ name, image: 'x', env })) }
  const pod = (i: number) => ask(connections[0], 'POST', pods, { metadata: { name: `pod-${i}` }, spec })
  // The namespace's service account appears a moment after it.
  for (let attempt = 0; !(await pod(-1).catch((error) => (attempt < 100 ? undefined : Promise.reject(error)))); attempt++)
    await new Promise((resolve) => setTimeout(resolve, 100))
  const made = []
  for (const i of connections.keys()) made.push(JSON.parse(String(await pod(i))))
  let changes = 0
  const once = (to, i) => {
    const metadata = { name: `pod-${i}`, labels: { change: String(changes++) } }
    return ask(to, 'PUT', `${pods}/pod-${i}`, { ...made[i], metadata })
  }
  return { what: 'update of a pod', once }
}

async function timeSlice({ connections, cases }, index: number): Promise<number> {
  const startedAt = performance.now()
  await Promise.all(
    connections.map(async (connection, i) => {
      for (let sent = 0; sent < requestsPerSlice; sent++) await cases[index].once(connection, i)
    }),
  )
  return performance.now() - startedAt
}

async function load(rounds: number, kubeconfigs: readonly string[]): Promise<void> {
  const servers = await Promise.all(kubeconfigs.map(connectTo))
  const ratios: number[][] = servers[0].cases.map(() => [])
  for (let round = -rounds; round < rounds; round++)
    for (const [index, samples] of ratios.entries()) {
      const ms = [0, 0]
      for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) ms[at] = await timeSlice(servers[at], index)
      if (round >= 0) samples.push(ms[1] / ms[0])
    }
  const head = (what: string) => ({ bench: 'why', what: `${what}: throughput with causes to without`, unit: 'ratio' as const })
  for (const [index, samples] of ratios.entries()) report(head(servers[0].cases[index].what), samples)
  report(head('all writes'), ratios.flat())
  for (const { connections } of servers) for (const connection of connections) connection.close()
}

const [first, rounds, ...kubeconfigs] = process.argv.slice(2)
await (first === 'load' ? load(Number(rounds), kubeconfigs) : main(first))

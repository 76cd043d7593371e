/**
 * Ends every kind of stream in every phase and in every way. Each round brings streams into their phases, applies one ending to all
 * of them, and checks what the clients saw, that nothing crashed and that nothing is left. TROUPE_SEED chooses the order of the
 * rounds, each stream's protocol and the timing.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { createRandom, type Random } from '../../../../src/base/random.js'
import { until } from '../../../support/cluster.js'
import type { Client } from './clients.js'
import { type Expected, kinds, type Phase, sources } from './kinds.js'
import { System, type SystemOptions } from './system.js'

const seed = process.env.TROUPE_SEED ?? '1'
const timeoutMs = 120_000

const clientEndings: Record<string, (client: Client) => unknown> = {
  'client closes': (client) => client.close(),
  'client resets': (client) => client.reset(),
  async 'client misbehaves'(client) {
    client.misbehave()
    await sleep(50)
    client.close()
  },
}

interface ServerEnding {
  apply(system: System): Promise<unknown>
  recover?(system: System): Promise<unknown>
  /** Whether it does anything without a real container. */
  readonly onSim?: boolean
}

const replacePod = (system: System) => system.replacePod()
const serverEndings: Record<string, ServerEnding> = {
  'server closes': { apply: (system) => system.control('end') },
  'server resets': { apply: (system) => system.control('reset') },
  'containers exit': { apply: (system) => system.control('exit'), recover: replacePod },
  'delete the pod': { apply: (system) => system.deletePod(), recover: replacePod, onSim: true },
  'kill the runtime': { apply: (system) => system.killRuntime(), recover: replacePod },
  'kill the kubelet': { apply: (system) => system.kill(system.kubelet), onSim: true },
  'kill the API server': { apply: (system) => system.kill('apiserver'), onSim: true },
  'kill the ingress': { apply: (system) => system.kill('ingress-addon') },
  'kill the store': { apply: (system) => system.kill('store-1', 'store-2', 'store-3'), onSim: true },
  'stop the dashboard': { apply: (system) => system.stopDashboard(), recover: (system) => system.startDashboard(), onSim: true },
}
const stop: ServerEnding = { apply: (system) => system.stop() }

interface Stream {
  readonly title: string
  readonly phase: Phase
  readonly expected: Expected | undefined
  open(): Client
  client?: Client
}

/** Replaces an expected outcome that a runtime cannot give. 'skip' leaves the stream out of the round. */
export type Exception = (kind: string, ending: string, phase: Phase, protocol: string) => Expected | 'skip' | undefined

/** In these phases the ending races with the start of the stream, so any outcome is right. */
export const isEarly = ({ phase }: { phase: Phase }) => phase === 'requested' || phase === 'opened'

function streamsFor(system: System, ending: string, random: Random, exception: Exception): Stream[] {
  const isSim = system.options.runtime === 'sim'
  const framing = ending === 'server resets' ? 'none' : 'chunked'
  return kinds.flatMap(({ name, reaches, phases, protocols, outcomes }) =>
    phases.flatMap((phase) => {
      // The control plane is the same on every runtime. A simulated pod has a quiet log, ends other streams at once, and gets no ingress traffic.
      if (reaches === 'control plane' ? !isSim : isSim && !isEarly({ phase }) && !(/log/.test(name) && phase === 'idle')) return []
      if (isSim && name === 'ingress') return []
      const protocol = random.pick(Object.keys(protocols))
      // The end of the input detaches from a container.
      const override = exception(name, ending, phase, protocol) ?? (name === 'attach' && phase === 'half-closed' ? 'any' : undefined)
      const expected = outcomes[ending] && (override ?? outcomes[ending])
      if (override === 'skip' || (!expected && !clientEndings[ending])) return []
      const open = () => protocols[protocol]({ system, source: sources[phase], framing })
      return { title: `${name} over ${protocol}, ${phase}`, phase, expected, open }
    }),
  )
}

/** Resolves once the connection has stopped moving bytes. */
async function stalled({ socket }: Client) {
  for (let last = -1; last !== socket.bytesRead + socket.bytesWritten; await sleep(250)) last = socket.bytesRead + socket.bytesWritten
}

async function enterPhase(stream: Stream, uploading: AbortSignal): Promise<void> {
  const client = (stream.client = stream.open())
  if (stream.phase === 'requested') return client.sent
  if (stream.phase === 'opened') return client.opened
  await client.opened.then(() => client.flowing)
  if (stream.phase === 'half-closed') client.halfClose()
  if (stream.phase === 'client not reading') client.source.pause()
  const upload = (error?: Error) => error || uploading.aborted || client.outcome || client.write(Buffer.alloc(16_384, 'x'), upload)
  if (stream.phase === 'server not reading') upload()
  if (stream.phase.endsWith('not reading')) await stalled(client)
}

/** Waits for `work` on every stream, and names the streams for which it does not finish. */
async function forAll(what: string, streams: readonly Stream[], work: (stream: Stream) => unknown) {
  const waiting = new Set(streams)
  const done = Promise.all(streams.map(async (stream) => Promise.resolve(work(stream)).then(() => waiting.delete(stream))))
  const late = sleep(timeoutMs, 'late', { ref: false })
  if ((await Promise.race([done, late])) === 'late') throw new Error(`Never ${what}: ${[...waiting].map(({ title }) => title).join('; ')}`)
}

/** Keeps watches and traces busy. */
async function tickUntil(system: System, signal: AbortSignal) {
  for (let i = 0; !signal.aborted; i++) await Promise.all([system.tick(i).catch(() => {}), sleep(50)])
}

/** Returns what went wrong for the clients. */
async function endStreams(system: System, ending: string, streams: readonly Stream[], random: Random): Promise<string[]> {
  const [late, early] = [streams.filter((one) => !isEarly(one)), streams.filter(isEarly)]
  const busy = new AbortController()
  const ticking = system.options.runtime === 'sim' && tickUntil(system, busy.signal)
  const enter = (stream: Stream) => enterPhase(stream, busy.signal)
  const show = ({ title, client }: Stream) => `${title}: ${client.outcome} ${client.detail}`
  try {
    await forAll('reached its phase', late, enter)
    // A half-close detaches from a container, and some runtimes end a forwarded connection after one.
    const open = late.filter(({ client, phase }) => !client.outcome || phase !== 'half-closed')
    const problems = open.filter(({ client }) => client.outcome).map((one) => `ended too early: ${show(one)}`)
    const endClient = clientEndings[ending]
    if (endClient) {
      const delays = new Map(streams.map((stream) => [stream, random.below(30)]))
      await forAll('ended', streams, async (stream) => {
        await sleep(delays.get(stream))
        if (isEarly(stream)) await enter(stream)
        await endClient(stream.client)
      })
      return problems
    }
    const entering = early.map(enter)
    await entering[random.below(entering.length)]
    await (serverEndings[ending] ?? stop).apply(system)
    busy.abort()
    for (const { client } of late) client.source.resume()
    await forAll('ended', late, ({ client }) => client.ended)
    const wrong = open.filter(({ client, expected }) => expected !== 'any' && client.outcome !== 'unknown' && client.outcome !== expected)
    return [...problems, ...wrong.map((one) => `expected ${one.expected}: ${show(one)}`)]
  } finally {
    busy.abort()
    for (const { client } of streams) client?.reset()
    await ticking
  }
}

type Holdings = Awaited<ReturnType<System['holdings']>>

/** Without the connections of the test's own requests, which take a moment to close. */
async function settledHoldings(system: System): Promise<Holdings> {
  let last: Holdings
  return until('the system is at rest', async () => {
    const previous = last
    last = await system.holdings()
    return isDeepStrictEqual(previous, last) && last
  })
}

/** Waits until the system holds no more of these than before. Returns what is left otherwise. */
async function leftovers(system: System, before: Holdings, types: readonly (keyof Holdings)[]): Promise<string[]> {
  const excess = (type, was, is) => {
    if (typeof is === 'number') return is > was ? [`${is - was} ${type}`] : []
    return is.length > was.length ? is.filter((one) => !was.includes(one)) : []
  }
  let left = []
  let attempts = 0
  const check = async () => {
    await sleep(Math.min(20 * attempts, 500))
    // A tunnel that its client has half-closed rightly waits for the pod, and may only just have reached it.
    if (attempts++ % 5 === 0) await system.control('end-tunnels')
    const now = await system.holdings()
    left = types.flatMap((type) => excess(type, before[type], now[type]))
    return left.length === 0
  }
  await until('nothing is left', check, timeoutMs).catch((error) => left.length > 0 || Promise.reject(error))
  // Each leak is reported once.
  if (left.length > 0) Object.assign(before, await system.holdings())
  const peers = left.length > 0 ? execFileSync('ss', ['-Hxn'], { encoding: 'utf8' }).replace(/ +/g, ' ').split('\n') : []
  return left.map((one) => `${one} ${peers.filter((line) => line.includes(` ${/\[(\d+)/.exec(one)?.[1]} `))}`)
}

/** Call it in a network namespace of the test's own. */
export async function testStreams(t, options: SystemOptions, exception: Exception = () => undefined) {
  // Small buffers carry backpressure to the far end quickly. They must hold several segments.
  execFileSync('ip', ['link', 'set', 'lo', 'mtu', '9000'])
  for (const name of ['tcp_rmem', 'tcp_wmem']) writeFileSync(`/proc/sys/net/ipv4/${name}`, '4096 131072 131072')
  t.setTimeout(1_200_000)
  const system = new System(options)
  t.teardown(() => system.dispose())
  await system.start()
  const random = createRandom(`${seed} ${options.runtime}`)
  const before = await settledHoldings(system)
  const applicable = Object.keys(serverEndings).filter((name) => options.runtime !== 'sim' || serverEndings[name].onSim)
  const round = (ending: string, check) => {
    const own = random.fork(ending)
    const streams = own.shuffle(streamsFor(system, ending, own, exception))
    if (streams.length === 0) return
    return t.test(`${ending}: ${streams.length} streams, seed ${seed}`, { timeout: 600_000 }, async (t) => {
      t.same(await endStreams(system, ending, streams, own).catch((error) => [error.message]), [], 'each client sees the right end')
      await check(t)
    })
  }

  for (const ending of random.shuffle([...Object.keys(clientEndings), ...applicable]))
    await round(ending, async (t) => {
      if (system.process.child.exitCode !== null) t.bailout(`the process ended: ${system.process.stderr()}`)
      const processes = system.processes()
      await serverEndings[ending]?.recover?.(system)
      await system.ready()
      // A relay holds data for as long as the pod does not read it.
      await system.control('read')
      t.same(await leftovers(system, before, ['sockets', 'logs', 'watches', 'threads']), [], 'no socket, log file, watch or thread is left')
      await system.control('end')
      t.same(await leftovers(system, before, ['pipes']), [], 'no pipe is left once the commands have exited')
      await system.control('arm')
      t.same(await system.crashes(), [], 'no actor crashed')
      t.same(system.processes(), processes, 'no process ended')
    })

  // kubelet-api/process-node covers the process runtime.
  if (options.runtime === 'oci' || options.runtime === 'cri')
    await t.test('uploads', { timeout: 600_000 }, (t) => system.testDelivery(t, options.lossyUploads))

  await round('stop the cluster', async (t) => {
    const { code, stderr } = await system.process.exited
    t.equal(code, 0)
    const complaints = stderr.split('\n').filter((line) => /warning|error|crash/i.test(line) && !/runtime server died/.test(line))
    t.same(complaints, [], 'it reports nothing but the runtime server that the test killed')
  })
}

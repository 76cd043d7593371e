/** A simulated cluster for the chaos tests, and a client whose requests faults can select. */
import { setMaxListeners } from 'node:events'
import { sleep } from '../../src/base/clock.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { createRandom } from '../../src/base/random.js'
import type { ScenarioContext } from '../../src/cluster/sim/scenario-context.js'
import { simulate } from '../../src/cluster/sim/simulation.js'
import { type Injection, inject } from '../../src/faults/injection.js'
import { parseFault } from '../../src/faults/plan/parse-fault.js'

// All simulated actors share this thread, and their signals have many listeners.
setMaxListeners(0)

export async function runScenario<T>(
  seed: string,
  scenario: (sim: ScenarioContext) => Promise<T>,
  nodes = 1,
): Promise<T & { readonly hash: string }> {
  let outcome: T | undefined
  const result = await simulate({ seed, turn: nextTurn, nodes }, async (sim) => {
    await sim.until('the API', async () => (await sim.faultTarget.transport.request({ method: 'GET', path: '/readyz' })).status === 200)
    outcome = await scenario(sim)
  })
  if (result.outcome !== 'passed') throw new Error(`seed ${seed}: ${result.message}`)
  return { ...(outcome as T), hash: result.hash }
}

export const path = '/api/v1/namespaces/default/configmaps'
const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value))
export const decode = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes))

/** Helpers that the scenarios share. */
export function tools({ faultTarget, context }: ScenarioContext) {
  const { transport } = faultTarget
  let ids = 0
  const put = (fault: object): Promise<Injection> =>
    inject(faultTarget, parseFault(fault), { id: `f${++ids}`, random: createRandom(`f${ids}`) })
  const send = (method: string, at: string, body?: object, timeoutMs = 20_000) =>
    transport.request({ method, path: at, headers: { 'user-agent': 'tester' }, ...(body ? { body: encode(body) } : {}) }, { timeoutMs })
  return {
    put,
    create: async (name: string, timeoutMs?: number) => {
      const began = context.clock.monotonic()
      const { status, body } = await send('POST', path, { metadata: { name } }, timeoutMs).catch((error) => ({
        status: error.code as string,
        body: undefined,
      }))
      return { status, ms: context.clock.monotonic() - began, object: body && decode(body) }
    },
    names: async (query = '') =>
      (decode((await send('GET', `${path}${query}`)).body).items as { metadata: { name: string } }[])
        .map(({ metadata }) => metadata.name)
        .filter((name) => name !== 'kube-root-ca.crt'),
    send,
    /** Opens a watch, whose events are appended to `seen`. */
    watch: async (query = '') => {
      const { chunks } = await transport.open({ method: 'GET', path: `${path}?watch=1&${query}`, headers: { 'user-agent': 'tester' } })
      const watch = { seen: [] as string[], ended: false }
      const read = async () => {
        for await (const chunk of chunks)
          for (const line of new TextDecoder().decode(chunk).split('\n'))
            if (line) {
              const { type, object } = JSON.parse(line)
              // Skip the bookmark that ends the initial events, which is never withheld.
              if (object.metadata?.annotations?.['k8s.io/initial-events-end']) continue
              watch.seen.push(type === 'ERROR' ? `ERROR ${object.code}` : `${type} ${object.metadata.name ?? ''}`.trim())
            }
      }
      void read()
        .catch(() => {})
        .finally(() => (watch.ended = true))
      return watch
    },
    pause: (ms: number) => sleep(context.clock, ms),
  }
}
export const mine = { userAgent: ['tester'] }

/**
 * Test fixture that runs controllers against the real API in virtual time: the API server's resource handlers over an in-memory store, the
 * controllers under test, and fake nodes. Tests make requests as a user would and check the outcome.
 */

import { setMaxListeners } from 'node:events'
import { sleep } from '../../src/base/clock.js'
import { createIds } from '../../src/base/ids.js'
import { silentLogger } from '../../src/base/log.js'
import { createMetrics } from '../../src/base/metrics.js'
import type { Context } from '../../src/kernel/context.js'
import { openApiV3 } from '../../src/kubernetes/api/openapi/v3.js'
import { type Client, createClient } from '../../src/kubernetes/client/client.js'
import { namespaces, serviceAccounts } from '../../src/kubernetes/client/resources.js'
import type { ApiRequest } from '../../src/kubernetes/client/transport.js'
import type { ControllerName } from '../../src/kubernetes/controllers/catalog.js'
import { runController } from '../../src/kubernetes/controllers/framework/controller.js'
import type { ControllerSettings } from '../../src/kubernetes/controllers/framework/settings.js'
import { loadController } from '../../src/kubernetes/controllers/loader.js'
import { discovery } from './api-fixture.js'
import { type NodesOptions, startFakeNodes } from './fake-nodes.js'
import { createResourceHarness, type ResourceHarness } from './resource-harness.js'
import { transportTo } from './resource-transport.js'
import { testedVersion } from './version.js'

export interface WorkloadHarness {
  readonly client: Client
  readonly context: Context
  /** Waits in virtual time until `check` holds. Retries if `check` rejects. */
  until(what: string, check: () => Promise<boolean>, maxMs?: number): Promise<void>
  pause(ms: number): Promise<void>
}

export interface WorkloadOptions extends NodesOptions {
  readonly controllers: readonly ControllerName[]
  /** The settings that controller flags would provide. */
  readonly settings?: ControllerSettings
  /** Feature gates enabled on the API server. */
  readonly gatesOn?: readonly string[]
  /** Serves GET requests to other servers' APIs, by path and query. Returns undefined for any other path. */
  readonly elsewhere?: (path: string) => object | undefined
}

const namespace = 'default'
const pollMs = 100
/** After waiting this long, until() polls less often. */
const patientMs = 10_000
const slowPollMs = 1_000
/** The time limit for a script, in virtual time. */
const scriptMsMax = 4 * 3_600_000

/** Runs `script` in a new fixture. Rejects if the script or a controller throws. */
export async function withWorkload(options: WorkloadOptions, script: (workload: WorkloadHarness) => Promise<void>): Promise<void> {
  const settings = { kubernetesVersion: testedVersion, ...options.settings }
  const harness = await createResourceHarness({ gates: { gatesOn: options.gatesOn, kubernetesVersion: settings.kubernetesVersion } })
  const stopping = new AbortController()
  setMaxListeners(0, stopping.signal)
  let crash: (error: unknown) => void = () => {}
  const crashed = new Promise<never>((_, reject) => {
    crash = (error) => (stopping.signal.aborted ? undefined : reject(error))
  })
  const actor = (name: string, role = 'test'): { context: Context; client: Client } => {
    const random = harness.timeline.random.fork(name)
    const context: Context = {
      ...harness.context,
      self: { role, name, incarnation: 1 },
      random,
      ids: createIds(random),
      log: silentLogger,
      metrics: createMetrics(),
      signal: stopping.signal,
      spawn: (_label, run) => void run().catch(crash),
      crash,
    }
    const transport = transportTo(harness, context.self, (request) => options.elsewhere?.(request.path) ?? publishedAt(harness, request))
    return { context, client: createClient({ transport, clock: context.clock, userAgent: name }) }
  }
  const controllers = await Promise.all(options.controllers.map(loadController))
  const { context, client } = actor('test')
  const workload: WorkloadHarness = {
    client,
    context,
    async until(what, check, maxMs = 600_000) {
      const begun = context.clock.monotonic()
      const end = begun + maxMs
      let last: unknown
      for (;;) {
        const holds = await check().catch((error: unknown) => {
          last = error
          return false
        })
        if (holds) return
        if (context.clock.monotonic() > end) throw new Error(`never came about within ${maxMs} ms: ${what}${last ? `: ${last}` : ''}`)
        await sleep(context.clock, context.clock.monotonic() - begun > patientMs ? slowPollMs : pollMs)
      }
    },
    pause: (ms) => sleep(context.clock, ms),
  }
  const run = async (): Promise<void> => {
    await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }).catch(() => {})
    await client.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } })
    await startFakeNodes(actor('nodes'), options)
    for (const controller of controllers) runController(controller, { ...actor(controller.name, 'controller'), settings })
    await script(workload)
  }
  try {
    await harness.until(Promise.race([run(), crashed]), scriptMsMax)
  } finally {
    stopping.abort(new Error('the script is over'))
    harness.stop()
  }
}

/** Returns a discovery document or the OpenAPI v3 schemas of a group version, if the request is for one. */
function publishedAt({ registry }: ResourceHarness, request: ApiRequest): unknown {
  const { path } = request
  if (path.startsWith('/openapi/v3/')) return openApiV3(registry, path.slice('/openapi/v3/'.length), { descriptions: new Map() })
  return discovery(registry, request)
}

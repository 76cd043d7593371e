/**
 * The scenario `everything` checks the responses to generated requests by general rules. Upstream's API server must meet the same rules.
 * It has no commit log here, so the namespace is listed before and after each request.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { User } from '../../src/cluster/sim/scenarios/controllers/user.js'
import { RequestClient } from '../../src/cluster/sim/scenarios/everything/requests/client.js'
import { drawSteps } from '../../src/cluster/sim/scenarios/everything/requests/draw.js'
import { resourceOf } from '../../src/cluster/sim/scenarios/everything/requests/request.js'
import { review } from '../../src/cluster/sim/scenarios/everything/requests/webhooks.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { podDisruptionBudgets, resourceQuotas } from '../../src/kubernetes/client/resources.js'
import { until } from '../support/cluster.js'
import { pki, serve } from '../support/review-server.js'
import { noOracle, Servers } from './servers.js'

const timeout = 600_000
t.setTimeout(timeout)
const clientsCount = 14
/** Upstream's admission and allocation read informers, which get this long to see the previous request. */
const informerLagMs = 150

/**
 * kube-apiserver 1.34 breaks the connection on some updates that make a Service headless. It also reports a conflict for a delete whose
 * resourceVersion matches, if the delete's policy removes the last finalizer.
 */
const breaksUpstream = ({ action: { verb, spec, resourceVersion, policy } }) =>
  (verb === 'update' && spec?.clusterIP === 'None') || (resourceVersion && (policy === false || policy === 'Background'))

t.test('upstream meets the rules for generated requests', { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  await servers.start()
  const url = await serve(t, (request, body) => review(request.url, body))
  const clock = createSystemClock()
  const transport = servers.upstreamTransport()
  const client = clientOf({ clock, transport })
  const sim = {
    client,
    context: { clock, random: createRandom(1) },
    until: (what, check) => until(what, () => check().catch(() => false), 90_000),
  }
  const stage = {
    user: new User(sim, Promise.resolve()),
    servers: [{ name: 'upstream', transport }],
    webhooks: { url, caBundle: btoa(pki.caCertificate) },
    hasControllers: false,
    hasOtherWriters: false,
  }

  async function runClient(index: number): Promise<void> {
    const random = createRandom(`${process.env.TROUPE_SEED ?? 1}/${index}`)
    const setting = {
      index,
      namespace: `requests-${index}`,
      hasAdmission: index % 2 === 0,
      hasConversion: index % 3 > 0,
      isDualStack: false,
    }
    const steps = drawSteps(random, setting, 1)
      .filter((step) => !breaksUpstream(step) && !step.action.term)
      .map((step) => ({ ...step, pauseMs: informerLagMs, overlaps: false }))
    const subjects = new Set(steps.flatMap(({ action }) => action.subject ?? []))
    const resources = [...subjects].map((subject) => resourceOf(setting, subject))
    if (subjects.has('Pod') || subjects.has('Service')) resources.push(resourceQuotas, podDisruptionBudgets)
    const list = async (resource) => {
      const { items } = await client.list(resource, { namespace: resource.namespaced ? setting.namespace : '' })
      return items.filter(({ metadata }) => resource.namespaced || metadata.name.startsWith(`${setting.namespace}-`))
    }
    const versions = new Map()
    // The rules compare objects by identity.
    const shared = (one) => versions.get(one.metadata.resourceVersion) ?? (versions.set(one.metadata.resourceVersion, one) && one)
    const read = async () => (await Promise.all(resources.map(list))).flat().map(shared)
    async function observe() {
      const state = await read()
      return { state, statesSince: async () => [state, await read()] }
    }
    const requests = new RequestClient({ ...stage, observe }, setting, steps)
    await requests.prepare()
    await sleep(2_000)
    await requests.run(steps)
    await requests.cleanUp(true)
  }
  await Promise.all(Array.from({ length: clientsCount }, (_, index) => t.resolves(runClient(index), `client ${index}`)))
})

/** Once the faults have ended, the checks of the scenario `everything` excuse no failure, and skip nothing in silence. */
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { loadComponents } from '../../../src/cluster/sim/mutants/load.js'
import { User } from '../../../src/cluster/sim/scenarios/controllers/user.js'
import { Administrator } from '../../../src/cluster/sim/scenarios/everything/administration/administrator.js'
import { watch } from '../../../src/cluster/sim/scenarios/everything/administration/requests.js'
import { administer } from '../../../src/cluster/sim/scenarios/everything/administration.js'
import { CommitLog } from '../../../src/cluster/sim/scenarios/everything/commit-log.js'
import { DesiredState } from '../../../src/cluster/sim/scenarios/everything/generated/run.js'
import { mustSucceed } from '../../../src/cluster/sim/scenarios/everything/probes.js'
import { RequestClient } from '../../../src/cluster/sim/scenarios/everything/requests/client.js'
import { objectProblem } from '../../../src/cluster/sim/scenarios/everything/requests/rules.js'
import { serviceRefusals } from '../../../src/cluster/sim/scenarios/everything/requests/services.js'
import { shapeOf } from '../../../src/cluster/sim/scenarios/everything/shape.js'
import { strayValueIn } from '../../../src/cluster/sim/scenarios/everything/stray-values.js'
import { watchMembers } from '../../../src/cluster/sim/scenarios/store/members.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'

/** Resolves with the message of the run, which is empty if it passed. */
const messageOf = async (options, scenario) => (await simulate({ seed: '1', turn: nextTurn, ...options }, scenario)).message

t.test('a probe that fails once fails the run', async (t) => {
  const problems = ['a wrong response', undefined]
  const failures = []
  await mustSucceed({ fail: ({ message }) => failures.push(message) }, 'ListMatchesStore', async () => problems.shift())
  t.strictSame(failures, ['a wrong response'])
})

t.test('a cache that never catches up fails the run', async (t) => {
  const afterWrite = (type?) =>
    messageOf({ nodes: 0, replicas: 1, prefills: true }, async (sim) => {
      const desired = new DesiredState({ sim, log: new CommitLog(sim) }, { durationMs: 0, steps: [] })
      await sim.settled()
      if (type) await inject(sim.faultTarget, { type, actors: ['scheduler'], pick: 'all' }, { id: 'pause', random: sim.context.random })
      await new User(sim, Promise.resolve()).create(configMaps, 'a')
      await desired.untilMet()
    })
  t.equal(await afterWrite(), '')
  t.equal(await afterWrite('hang'), '', 'the supervisor replaces an actor that hangs')
  t.match(await afterWrite('pause'), /scheduler/)
})

t.test('the response to a generated request', async (t) => {
  const step = { pauseMs: 0, turn: 0, action: { verb: 'get', subject: 'ConfigMap', version: 'v1', name: 'a', fields: {} } }
  const notFound = { code: 404, reason: 'NotFound', details: { name: 'a', kind: 'configmaps' } }
  const after = (statuses, faults) =>
    messageOf({ topology: 'none' }, (sim) => {
      async function request() {
        const status = statuses.shift()
        return {
          status: status.code,
          headers: { 'content-type': 'application/json' },
          body: new TextEncoder().encode(JSON.stringify(status)),
        }
      }
      const observe = async () => ({ state: [], statesSince: async () => [[]] })
      const stage = { user: { sim }, servers: [{ name: 'server', transport: { request } }], observe }
      return new RequestClient(stage, { namespace: 'n' }, [step]).run([step], faults)
    })
  t.equal(await after([{ code: 500 }, notFound], { injectedCodes: [], failingMsMax: 1_000 }), '', 'may be an error under faults')
  t.match(await after([{ code: 500 }, notFound]), /responded with 500/, 'may not be one afterwards')
  t.match(await after([{ ...notFound, reason: 'Gone' }]), /the Status is \[404,"Gone"\]/)
  t.match(await after([{ ...notFound, details: { name: 'a' } }]), /the Status's details/)
  t.match(await after([{ ...notFound, message: 'undefined "a" not found' }]), /text of a missing value/)
})

t.test("the traces of a missing value are found, and upstream's wording is not", async (t) => {
  for (const text of ['assigned to undefined', 'NaN%', 'of [object Object]']) t.match(strayValueIn(JSON.stringify({ text })), text)
  for (const text of ["undefined field 'a'", 'may result in undefined behavior', 'NaNaimo']) t.equal(strayValueIn(text), undefined)
})

const shape = shapeOf('1')

/** Runs the store alone, with these members in place of its services' own. */
const withServices = (replace, work) =>
  messageOf({ ...shape.settings, replicas: 3 }, async (sim) => {
    const members = watchMembers(sim)
    await sim.leader()
    for (const service of sim.store.services.values()) Object.assign(service, replace({ ...service }, sim))
    await work({ sim, shape, members, components: await loadComponents() })
  })

t.test('a watch that a healthy replica ends fails the run', async (t) => {
  const ending = () => ({ watch: async (_params, stream) => stream.close() })
  const watchOnce = (run) => watch(new Administrator(run))
  t.equal(await withServices(() => ({}), watchOnce), '')
  t.match(await withServices(ending, watchOnce), /hasEnded: true/)
})

t.test('a write with an unknown outcome makes the run inconclusive, and fails it if no election explains that', async (t) => {
  const goals = []
  const losing = (elects) => (service) => ({
    async txn() {
      if (elects) await service.transferLeadership()
      throw new CodedError('LeaderChanged', 'The outcome is unknown')
    },
  })
  const work = (run) => administer({ ...run, options: { reporter: { goal: (goal) => goals.push(goal) } } })
  t.equal(await withServices(losing(true), work), '')
  t.match(goals, [{ measured: 0 }])
  t.match(await withServices(losing(false), work), /The outcome is unknown/)
})

t.test('only another request or Service excuses the refusal of a health check port', async (t) => {
  const excuses = (spec, hasRival) => serviceRefusals({ spec, old: undefined, others: [], dryRun: false, hasRival }).may
  t.strictSame(excuses({ healthCheckNodePort: 30_042 }, true), [500])
  t.strictSame(excuses({ healthCheckNodePort: 30_042 }, false), [])
  t.strictSame(excuses({}, true), [])
})

t.test('an eviction must charge its budget once, also if the budget is refilled before the pod is deleted', async (t) => {
  const namespace = 'requests-0'
  const metadata = { name: 'c', namespace, uid: 'u', resourceVersion: '1', generation: 1, labels: { app: 'a' } }
  const conditions = [{ type: 'Ready', status: 'True' }]
  const pod = {
    kind: 'Pod',
    metadata,
    spec: { nodeName: 'n', terminationGracePeriodSeconds: 600 },
    status: { phase: 'Running', conditions },
  }
  const deletion = { resourceVersion: '9', generation: 2, deletionTimestamp: '2026-01-01T00:10:00Z', deletionGracePeriodSeconds: 600 }
  const marked = { ...pod.status, conditions: [...conditions, { type: 'DisruptionTarget', status: 'True' }] }
  const evicted = { ...pod, metadata: { ...metadata, ...deletion }, status: marked }
  const budget = (disruptionsAllowed, isListed) => ({
    kind: 'PodDisruptionBudget',
    metadata: { name: 'budget', namespace, generation: 1 },
    status: {
      observedGeneration: 1,
      disruptionsAllowed,
      ...(isListed && { disruptedPods: { c: '' } }),
      ...(disruptionsAllowed === 0 && { conditions: [{ type: 'DisruptionAllowed' }] }),
    },
  })
  const request = { verb: 'evict', subject: 'Pod', version: 'v1', name: 'c', fields: {} }
  const exchange = { setting: { namespace }, request, code: 201, body: { kind: 'Status', status: 'Success', code: 201 } }
  const problemAfter = (...charges) =>
    objectProblem(exchange, [[pod, budget(2)], ...charges.map((one) => [pod, one]), [pod, budget(2)], [evicted, budget(2)]], true)
  t.equal(problemAfter(budget(1, true)), undefined)
  t.equal(problemAfter(), 'did not charge the budget once')
  t.equal(problemAfter(budget(1, false)), 'did not charge the budget once')
})

t.test('an eviction may be refused for a version of the pod that it has read before a rival spent the budget', async (t) => {
  const namespace = 'n'
  const podIn = (phase) => ({ kind: 'Pod', metadata: { name: 'c', namespace, labels: { app: 'a' } }, status: { phase } })
  const budget = (disruptionsAllowed) => ({
    kind: 'PodDisruptionBudget',
    metadata: { name: 'budget', namespace, generation: 1 },
    status: { observedGeneration: 1, disruptionsAllowed },
  })
  const [running, pending] = [podIn('Running'), podIn('Pending')]
  const request = { verb: 'evict', subject: 'Pod', version: 'v1', name: 'c', fields: {} }
  const exchange = { setting: { namespace }, request, code: 429, body: { code: 429, reason: 'TooManyRequests' } }
  const problemOf = (...states) => objectProblem(exchange, states, false)
  t.equal(problemOf([running, budget(1)], [pending, budget(1)], [pending, budget(0)]), undefined)
  t.equal(problemOf([pending, budget(1)], [pending, budget(0)]), 'had no reason for that', 'the pod never needed the budget')
  t.equal(problemOf([pending, budget(0)], [pending, budget(1)], [running, budget(1)]), 'had no reason for that', 'the order matters')
})

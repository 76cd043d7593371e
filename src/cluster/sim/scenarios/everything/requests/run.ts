/** Runs the clients of generated requests in a simulated cluster, where the commit log has every state of their namespaces. */
import { sleep } from '../../../../../base/clock.js'
import { createRandom } from '../../../../../base/random.js'
import { injectedCodes, type Plan } from '../../../../../faults/plan/plan.js'
import { namesWithRole } from '../../../../../faults/plan/random-faults.js'
import { User } from '../../controllers/user.js'
import { withoutSkipped } from '../../scenario.js'
import type { CommitLog } from '../commit-log.js'
import { untilServersAreCurrent } from '../probes.js'
import type { Run } from '../run.js'
import { describeStep, RequestClient, type Stage } from './client.js'
import { drawSteps, type Step } from './draw.js'
import type { State } from './transition.js'
import { webhookUrl } from './webhooks.js'

const recoveryMsMax = 90_000
/** In the slices of API servers, the other steps wait for the end of the faults, because only then is a failed request a finding. */
const shareUnderFaults = 0.65

function observerOf(log: CommitLog, namespace: string): Stage['observe'] {
  const states: State[] = [[]]
  let seen = 0
  const catchUp = (): void => {
    for (const { type, object } of log.objects.slice(seen)) {
      const isOwn = object.kind === 'Namespace' ? object.metadata.name.startsWith(`${namespace}-`) : object.metadata.namespace === namespace
      if (!isOwn) continue
      const others = (states.at(-1) ?? []).filter(({ kind, metadata }) => kind !== object.kind || metadata.name !== object.metadata.name)
      states.push(type === 'DELETED' ? others : [...others, object])
    }
    seen = log.objects.length
  }
  return async () => {
    catchUp()
    const first = states.length - 1
    const statesSince = async (): Promise<State[]> => {
      catchUp()
      return states.slice(first)
    }
    return { state: states[first] ?? [], statesSince }
  }
}

/** Creates what the requests depend on, and returns the function that sends them. A slice with controllers gets no requests. */
export async function prepareRequests(run: Run, plan: Plan): Promise<() => Promise<void>> {
  const { sim, options, shape, log } = run
  const random = createRandom(`everything/requests/${options.seed}`)
  const { faultTarget } = sim
  const hasControllers = shape.slice?.controllers.length !== 0
  const count = hasControllers ? (shape.slice ? 0 : 1) : 4
  const earlyShare = hasControllers ? 1 : shareUnderFaults
  // Once a kind has a webhook, the API server updates it from the latest state, which hides the bugs of a stale cache.
  const hasAdmission = random.chance(0.4)
  const isDualStack = shape.settings.apiServer?.secondaryServiceCidr !== undefined
  const servers = namesWithRole(faultTarget.actors(), 'apiserver').map((name) => ({
    name,
    transport: faultTarget.transportTo?.(name) ?? faultTarget.transport,
  }))
  const common = {
    user: new User(sim, Promise.resolve()),
    servers,
    webhooks: { url: webhookUrl },
    hasControllers,
    hasOtherWriters: hasControllers,
  }
  const clients = Array.from({ length: count }, (_, index) => {
    const setting = { index, namespace: `requests-${index}`, hasAdmission, hasConversion: random.chance(0.7), isDualStack }
    const drawn = drawSteps(random, setting, plan.durationMs / earlyShare)
    const steps = withoutSkipped(options, drawn, (step) => describeStep(setting, step))
    const client = new RequestClient({ ...common, observe: observerOf(log, setting.namespace) }, setting, steps)
    const isEarly = (step: Step): boolean => drawn.indexOf(step) < earlyShare * drawn.length
    const late = steps.filter((step) => !isEarly(step))
    return { client, early: steps.filter(isEarly), late, deletesDefinition: random.chance(0.5) }
  })
  await Promise.all(clients.map(({ client }) => client.prepare()))
  const faults = { injectedCodes: injectedCodes(plan), failingMsMax: plan.durationMs + recoveryMsMax }
  return async () => {
    const faultsEnded = sleep(sim.context.clock, plan.durationMs)
    await Promise.all(clients.map(({ client, early }) => client.run(early, faults)))
    if (clients.some(({ late }) => late.length > 0)) await faultsEnded.then(() => untilServersAreCurrent(run))
    await Promise.all(clients.map(({ client, late, deletesDefinition }) => client.run(late).then(() => client.cleanUp(deletesDefinition))))
  }
}

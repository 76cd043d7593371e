/** The user activity during the faults. In a whole cluster, a Deployment always runs. The seed adds a generated workload and a few tasks. */
import { sleep } from '../../../../base/clock.js'
import type { Plan } from '../../../../faults/plan/plan.js'
import * as api from '../../../../kubernetes/client/resources.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { clusterTasks } from '../controllers/cluster.js'
import { credentialTasks } from '../controllers/credentials.js'
import { storageTasks } from '../controllers/storage.js'
import { template, User } from '../controllers/user.js'
import { workloadTasks } from '../controllers/workloads.js'
import { runGenerated } from './generated/run.js'
import { themeNames, themes } from './generated/themes.js'
import { twoQuotas } from './quota-task.js'
import type { Run } from './run.js'
import type { Task } from './slices.js'

export const deploymentName = 'front'

/** `share` is the probability with which each task of a group is included in a run. */
const taskGroups: readonly { readonly tasks: readonly Task[]; readonly share: number }[] = [
  { tasks: [twoQuotas], share: 0.4 },
  { tasks: [...workloadTasks, ...storageTasks, ...credentialTasks, ...clusterTasks], share: 0.25 },
]

const userOf = (sim: ScenarioContext, clockFaultsMs = 0): User => new User(sim, sleep(sim.context.clock, clockFaultsMs))

function awaitReplicas(user: User, replicas: number): Promise<void> {
  return user.expect(api.deployments, deploymentName, `has ${replicas} current pods`, ({ metadata, status = {} }) => {
    const counts = [status.replicas, status.updatedReplicas, status.availableReplicas]
    return status.observedGeneration === metadata.generation && counts.every((count) => count === replicas)
  })
}

export async function deploy(sim: ScenarioContext): Promise<void> {
  const user = userOf(sim)
  const spec = { replicas: 2, selector: { matchLabels: { app: deploymentName } }, template: template(deploymentName) }
  await user.create(api.deployments, deploymentName, { spec })
  await user.create(api.services, deploymentName, { spec: { selector: { app: deploymentName }, ports: [{ port: 80 }] } })
  await awaitReplicas(user, spec.replicas)
}

/** Waits until the API server accepts pods. Without controllers, nothing else would create their ServiceAccount. */
export async function prepareSlice(sim: ScenarioContext): Promise<void> {
  const user = userOf(sim)
  await user.expect(api.services, 'kubernetes', 'exists')
  await user.create(api.serviceAccounts, 'default')
}

export async function scale(sim: ScenarioContext, replicas: number): Promise<void> {
  const user = userOf(sim)
  await user.patch(api.deployments, deploymentName, { spec: { replicas } })
  await awaitReplicas(user, replicas)
}

export async function runWorkloads(run: Run, plan: Plan): Promise<void> {
  const { sim, shape } = run
  const { durationMs } = plan
  const { clock } = sim.context
  const random = sim.context.random.fork('workloads')
  const user = userOf(sim, plan.steps.some(({ fault }) => fault.type.startsWith('clock-')) ? durationMs : 0)
  const soon = (): Promise<void> => sleep(clock, random.below(durationMs / 3))
  const changeDeployment: Task = async (): Promise<void> => {
    await user.patch(api.deployments, deploymentName, { spec: { replicas: random.between(3, 4) } })
    await soon()
    if (random.chance(0.5))
      await user.patch(api.deployments, deploymentName, { spec: { template: { metadata: { labels: { version: '2' } } } } })
    await soon()
    await scale(sim, random.between(1, 2))
  }
  const tasks = shape.slice
    ? shape.slice.tasks
    : [changeDeployment, ...taskGroups.flatMap(({ tasks, share }) => tasks.filter(() => random.chance(share)))]
  const drawn = shape.slice ? shape.slice.themes : random.shuffle(themeNames.filter((name) => !themes[name].isDisruptive)).slice(0, 2)
  const generated = drawn.length > 0 ? runGenerated(run, user, drawn, plan) : undefined
  await Promise.all([generated, ...tasks.map((task) => soon().then(() => task(user)))])
}

import type { ScenarioContext } from '../scenario-context.js'
import { runChecked, withKill } from './checkers.js'
import { clusterTasks } from './controllers/cluster.js'
import { controllerComponents } from './controllers/components.js'
import { credentialTasks } from './controllers/credentials.js'
import { storageTasks } from './controllers/storage.js'
import { User } from './controllers/user.js'
import { workloadTasks } from './controllers/workloads.js'
import type { Scenario, ScenarioOptions, ScenarioReporter } from './scenario.js'

const tasks = [...workloadTasks, ...storageTasks, ...credentialTasks, ...clusterTasks]

function run(sim: ScenarioContext, options: ScenarioOptions): Promise<void> {
  let endClockFaults = (): void => {}
  const user = new User(sim, new Promise((resolve) => (endClockFaults = resolve)))
  const reporter: ScenarioReporter = {
    ...options.reporter,
    planStarted(plan) {
      if (!plan.steps.some(({ fault }) => fault.type.startsWith('clock-'))) endClockFaults()
      options.reporter.planStarted(plan)
    },
    planFinished(result) {
      endClockFaults()
      options.reporter.planFinished(result)
    },
  }
  const observed = { ...withKill(options, 'scheduler', 1000), reporter }
  return runChecked(sim, observed, {
    faultsMs: 6000,
    workload: false,
    async work() {
      await Promise.all(tasks.map((task) => user.pause(3000).then(() => task(user))))
    },
  })
}

export const controllers: Scenario = {
  name: 'controllers',
  description: 'gives every controller work under random faults; checks each result and the Kubernetes invariants',
  topology: 'cluster',
  // One store replica keeps a seed cheap. The store and storm scenarios cover replication.
  settings: () => ({ nodes: 2, replicas: 1, components: controllerComponents() }),
  run,
}

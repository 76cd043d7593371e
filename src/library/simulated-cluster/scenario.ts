/** Turns a test of a `cluster` into a Scenario, so that it is run, stepped and traced as any other. */
import { CodedError } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { resolveOptions } from '../../cluster/config/options.js'
import { ownControllerActor } from '../../cluster/sim/own-controller.js'
import type { Scenario } from '../../cluster/sim/scenarios/scenario.js'
import { simulatedEnvironment } from '../../cluster/sim/tree.js'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import { withPlacement, workersOf } from '../../cluster/threads/topology/placement.js'
import { topology } from '../../cluster/threads/topology/topology.js'
import type { ClusterEvent } from '../../cluster/threads/types.js'
import { withArguments } from '../../cluster/threads/with-arguments.js'
import { orderlyScope } from './disorder.js'
import { type ClusterTest, checkTest, type SimulateClusterOptions } from './options.js'
import { type Test, TestRun } from './test-run.js'

/** `onRun` is called before each run. Rejects with 'InvalidOption', or as reading the manifests does. */
export async function testScenario(
  options: SimulateClusterOptions,
  body: ClusterTest<unknown>,
  onRun: (run: TestRun) => void = () => {},
): Promise<Scenario> {
  checkTest(options, body)
  const { seed: _, ...shared } = options
  const settings = await withArguments(resolveOptions({ ...shared, runtime: 'sim' }), shared)
  const environment = { ...simulatedEnvironment(settings.apiServers, true), store: { founding: true, cluster: 'simulated' } }
  const test: Test = { options, body, settings, environment, manifests: await readManifests(options.manifests ?? []) }
  const tree = withPlacement(topology(settings, environment), settings, {})
  const controllers = Object.entries(options.controllers ?? {})
  for (const [name] of controllers)
    if (workersOf(tree).some(({ start }) => start.name === name))
      throw new CodedError('InvalidOption', `Cannot simulate a cluster: controllers["${name}"] has the name of one of Troupe's actors`)

  function scenarioOf(run: TestRun): Scenario {
    const journal = {
      log(unmasked: LogRecord): void {
        const record = run.secrets.maskData(unmasked)
        run.journal.log(record)
        options.onLog?.(record)
      },
      event(unmasked: ClusterEvent): void {
        const event = run.secrets.maskData(unmasked)
        run.journal.event(event)
        run.events.push(event)
      },
    }
    const scopeOf = (name: string) =>
      orderlyScope({ name: `Controller "${name}"`, timerAdvice: 'Return { requeueAfterMs } instead.', harmless: [] }, run.fail)
    return {
      name: 'test',
      description: 'a test of a cluster',
      topology: 'cluster',
      replicas: settings.replicas,
      settings: () => ({ tree, journal, isTimedLikeThreads: true }),
      own: () => controllers.map(([name, controller]) => ownControllerActor(name, controller, scopeOf(name))),
      run: (sim, scenarioOptions) => run.run(sim, scenarioOptions),
      fresh() {
        const next = new TestRun(test)
        onRun(next)
        return scenarioOf(next)
      },
    }
  }
  return scenarioOf(new TestRun(test))
}

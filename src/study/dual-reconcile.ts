/** Two replicas of one controller run at once. Each is correct alone, but both see that a child is missing and both create it. */
import type { ConfigMap } from '../api/types/core-v1.js'
import { sleep } from '../base/clock.js'
import { createInformer } from '../client/informer.js'
import { configMaps } from '../client/resources.js'
import { isAlreadyExists } from '../client/status-error.js'
import type { NoProtocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, clientOf, startActors } from './actors.js'
import { watchChildren } from './children.js'
import { createChecker, type Lesson } from './lesson.js'

const namespace = 'default'
const labels = { owner: 'parent' }

export const dualReconcile: Lesson = {
  name: 'dual-reconcile',
  title: 'Two controllers, one object',
  bug: { name: 'server-names-the-child', about: 'each attempt generates a new child name, so a duplicate causes no conflict' },
  question: 'The fixed version has no lock and no leader election. What decides which controller creates the child?',
  hints: ['run-to ADDED', 'list', 'run-to POST', 'run-to violation'],
  repair:
    "Derive the child's name from the parent's, and treat 409 AlreadyExists as success. Leader election only makes the race rarer: see the lesson lease-and-pause.",
  topology: 'api',
  seed: '1',
  diagram: { actors: ['first', 'second', 'apiserver'], types: ['call', 'result', 'failure'], methods: ['request'] },
  async run(sim, { buggy }) {
    const checker = createChecker(sim)
    const children = await watchChildren(sim, checker, { namespace, labels, by: 'second' })
    await startActors(sim, { first: controllerOf(buggy), second: controllerOf(buggy) })
    await sleep(sim.context.clock, 200)
    await sim.client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'parent', namespace } })
    await sleep(sim.context.clock, 500)
    await children.close()
    const { items } = await sim.client.list(configMaps, { namespace, labelSelector: 'owner=parent' })
    if (items.length === 0)
      checker.report({ invariant: 'ChildIsMade', objects: ['ConfigMap default/parent'], message: 'no child was created' }, 'first')
    mustHold(checker.violations)
  },
}

function controllerOf(buggy: boolean) {
  return actorOf<NoProtocol>((context) => {
    const client = clientOf(context)
    const informer = createInformer<ConfigMap>(context, client, configMaps, { select: { namespace } })
    const reconcile = async (parent: string): Promise<void> => {
      const isChild = ({ metadata }: ConfigMap) => metadata.labels?.['owner'] === parent
      if (informer.cache.list().some(isChild)) return
      const metadata = { namespace, labels, ...(buggy ? { generateName: `${parent}-child-` } : { name: `${parent}-child` }) }
      try {
        await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata })
      } catch (error) {
        // AlreadyExists means that the other controller created the child first.
        if (!isAlreadyExists(error)) throw error
      }
    }
    informer.addHandler({
      add: ({ metadata }) => {
        if (metadata.name === 'parent') context.spawn('reconcile', () => reconcile(metadata.name))
      },
    })
    context.spawn('informer', () => informer.run())
    return {}
  })
}

/** Checks MajorityServes (progress.ts) for clients of the Kubernetes API, and for the controllers, the scheduler and the kubelets. */

import { messageOf } from '../../../../base/errors.js'
import type { ConfigMap } from '../../../../kubernetes/api/types/core-v1.js'
import { configMaps, deployments } from '../../../../kubernetes/client/resources.js'
import type { WatchEvent } from '../../../../kubernetes/client/watch-stream.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { breakMinority, type Minority } from './minority.js'
import { mustServe, notServed, type Round, readUntil } from './progress.js'

const namespace = 'default'

interface Allowances {
  /**
   * If the open watch ends, the next round uses a new one. An API server ends its watches if the store is compacted past the revision of
   * its cache during a failover.
   */
  readonly watchMayEnd?: boolean
}

/** Also scales up `deployment`, which must exist in the default namespace. */
export async function clusterMustServe(
  sim: ScenarioContext,
  minority: Minority,
  deployment: string,
  allowances?: Allowances,
): Promise<void> {
  const { client, until } = sim
  const replicas = ((await client.get(deployments, deployment, { namespace })).spec?.replicas ?? 0) + 1
  await apiMustServe(sim, minority, allowances)
  await until('the Deployment is scaled up', async () => {
    const { spec, status } = await client.get(deployments, deployment, { namespace })
    if (spec?.replicas !== replicas) await client.patch(deployments, deployment, 'merge', { spec: { replicas } }, { namespace })
    return status?.availableReplicas === replicas
  }).catch((error: unknown) => {
    throw notServed(minority, `the controllers make no progress: ${messageOf(error)}`)
  })
}

export async function apiMustServe(sim: ScenarioContext, minority: Minority, allowances: Allowances = {}): Promise<void> {
  const round = await prepareRound(sim, allowances)
  await breakMinority(sim, minority)
  await mustServe(sim, minority, round)
}

async function prepareRound({ client, faultTarget }: ScenarioContext, { watchMayEnd }: Allowances): Promise<Round> {
  const selection = { namespace, labelSelector: 'check=liveness' }
  const watch = async () => (await client.watch(configMaps, selection))[Symbol.asyncIterator]()
  let open = await watch()
  let count = 0
  let name = ''
  const hasWrite = ({ object }: WatchEvent<ConfigMap>): boolean => object.metadata.name === name
  return {
    'a create'() {
      name = `liveness-${++count}`
      return client.create(configMaps, {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name, namespace, labels: { check: 'liveness' } },
      })
    },
    'a get': () => client.get(configMaps, name, { namespace }),
    'a list': () => client.list(configMaps, selection),
    'an open watch': () =>
      readUntil(open, hasWrite).catch(async (error: unknown) => {
        if (watchMayEnd) open = await watch()
        throw error
      }),
    async 'a new watch'() {
      const events = await watch()
      await readUntil(events, hasWrite)
      await events.return?.()
    },
    async '/readyz'() {
      const { status } = await faultTarget.transport.request({ method: 'GET', path: '/readyz', headers: {} })
      if (status !== 200) throw new Error(`status ${status}`)
    },
  }
}

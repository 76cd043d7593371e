/** Starts a temporary cluster and installs the operator in it. */
import { assert } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import { createCluster, internals } from '../../cluster/cluster.js'
import { createFieldReader } from '../fields.js'
import { Observer } from '../observer.js'
import { Operator } from '../operator.js'
import type { Settings } from '../options.js'
import type { Launcher } from '../ports.js'
import type { Testbed } from '../testbed.js'
import { openGateway } from './gateway.js'
import { startProcess } from './process.js'

const launcher: Launcher = { openGateway, startProcess }

/** Stopping its cluster releases everything. Several testbeds can be open at once. */
export async function openTestbed(settings: Settings, clock: Clock): Promise<Omit<Testbed, 'workload'>> {
  const { manifests = [], signal } = settings
  const cluster = await createCluster({
    name: 'hunt',
    nodes: 1,
    runtime: 'sim',
    replicas: 1,
    ...settings.cluster,
    manifests,
    ...(signal && { signal }),
  })
  try {
    const system = internals.get(cluster)
    assert(system !== undefined, 'the cluster has started')
    const read = createFieldReader(settings.ignore)
    const observer = new Observer(system, clock, createFieldReader(settings.ignore, { exact: true }))
    const operator = new Operator(cluster, system, settings, observer, launcher)
    await settings.setup?.(cluster)
    await operator.install()
    system.signal.addEventListener('abort', () => operator.close(), { once: true })
    return { settings, cluster, system, checkpoint: await cluster.checkpoint(), clock, observer, operator, read, launcher }
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

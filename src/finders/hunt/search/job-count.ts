/** Chooses how many jobs a hunt may have. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Machine } from '../../../faults/verdicts/search/load.js'
import { runsInPods } from '../operator/options.js'
import type { Settings } from '../options.js'
import type { Testbed } from '../testbed.js'

/** Runs mostly wait. */
const jobsPerCore = 3
/** All gateways and oracles share one thread. */
const jobsMax = { usual: 8, whileIdle: 12 }
const mebibytes = { cluster: 250, node: 30, replica: 120 }
/** These name a port or a file, which two clusters cannot share. */
const exclusiveOptions = ['port', 'etcdPort', 'advertiseAddress', 'kubeconfig', 'backup', 'federation'] as const

/** The jobs that a hunt has in any case. */
export function jobsFor(machine: Machine, settings: Settings): number {
  return Math.max(1, Math.floor(Math.min(jobsMax.usual, jobsPerCore * machine.cores, jobsWhileIdle(machine, settings))))
}

/** The most jobs for an operator that leaves the cores idle. */
export function jobsWhileIdle({ freeBytes }: Machine, { cluster, replicas = 1 }: Settings): number {
  const jobBytes = 2 ** 20 * (mebibytes.cluster + mebibytes.node * (cluster?.nodes ?? 1) + mebibytes.replica * replicas)
  return Math.max(1, Math.floor(Math.min(jobsMax.whileIdle, freeBytes / jobBytes)))
}

/** Why only the user can know that several jobs are safe. */
export function reasonForOneJob({ settings, workload, cluster }: Testbed): string | undefined {
  if (!settings.service && (settings.check || settings.reset)) return 'jobs would share the state of --check and --reset'
  if ('command' in workload) return 'the workload is a command'
  if (runsInPods(settings) || cluster.runtime.name !== 'sim') return 'pods run for real'
  if (settings.setup) return 'setup would be called for each job'
  const option = exclusiveOptions.find((name) => settings.cluster?.[name])
  return option && `clusters cannot share cluster.${option}`
}

/** A webhook or APIService that may lead to a process on this machine: by a URL, or by a Service that selects no pods. */
export function findCallback(objects: readonly Unstructured[]): Unstructured | undefined {
  const manual = objects.filter(({ kind, spec }) => kind === 'Service' && Object.keys(spec?.selector ?? {}).length === 0)
  return objects.find((object) =>
    targetsOf(object).some(
      ({ url, service }) =>
        url || manual.some(({ metadata }) => metadata.name === service?.name && metadata.namespace === service.namespace),
    ),
  )
}

interface Target {
  readonly url?: string
  readonly service?: { readonly name: string; readonly namespace: string }
}

function targetsOf({ apiVersion, spec, webhooks = [] }: Unstructured): Target[] {
  if (apiVersion === 'apiregistration.k8s.io/v1') return [spec]
  if (apiVersion === 'apiextensions.k8s.io/v1') return [spec.conversion?.webhook?.clientConfig ?? {}]
  return apiVersion === 'admissionregistration.k8s.io/v1' ? webhooks.map(({ clientConfig }: { clientConfig: Target }) => clientConfig) : []
}

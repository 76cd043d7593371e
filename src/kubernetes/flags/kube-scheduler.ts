/** kube-scheduler's flags (1.36). Most of its settings are in its configuration file. */
import {
  type ArgumentsOf,
  clientFlags,
  component,
  emulatedVersion,
  flag,
  leaderElectionFlags,
  leaseLock,
  processFlags,
  serverFlags,
} from './flag.js'

export const kubeScheduler = component(
  'kube-scheduler',
  {
    config: flag('file', '', { means: 'See [the scheduler](scheduler.md).' }),
    'emulated-version': emulatedVersion,
    'feature-gates': flag('map', ''),
    ...leaderElectionFlags('kube-scheduler'),
  },
  leaseLock,
  [
    ...processFlags,
    ...clientFlags,
    ...serverFlags,
    ['unschedulable pods are always retried after 5 minutes', 'pod-max-in-unschedulable-pods-duration'],
    ['the scheduler does not write its configuration', 'write-config-to'],
  ],
)

export type KubeSchedulerArguments = ArgumentsOf<typeof kubeScheduler>

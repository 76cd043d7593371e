/** kube-scheduler's flags (1.36); most of what it can be told is in its configuration file. */
import {
  type ArgumentsOf,
  act,
  component,
  leaderElectionFlags,
  leaseLock,
  ofEveryClient,
  ofEveryProcess,
  ofEveryServer,
  type ValuesOf,
} from './flag.js'

export const kubeScheduler = component(
  'kube-scheduler',
  {
    config: act('file', '', 'Path to a KubeSchedulerConfiguration (v1) with profiles, plugin arguments and extenders.'),
    'feature-gates': act('map', '', 'Feature gates, as name=true|false pairs. See the list below.'),
    ...leaderElectionFlags('kube-scheduler'),
  },
  leaseLock,
  [
    ...ofEveryProcess,
    ...ofEveryClient,
    ...ofEveryServer,
    ['unschedulable pods are always retried after 5 minutes', 'pod-max-in-unschedulable-pods-duration'],
    ['the scheduler does not write its configuration', 'write-config-to'],
    ['only version 1.36 is supported', 'emulated-version'],
  ],
)

export type KubeSchedulerArguments = ArgumentsOf<typeof kubeScheduler>
export type KubeSchedulerValues = ValuesOf<typeof kubeScheduler>

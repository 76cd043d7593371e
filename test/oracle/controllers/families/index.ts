/** The families of sequences, by the name that a case has. */
import type { Family } from '../steps.js'
import { autoscaler, budget } from './autoscaling.js'
import { cronJob, job } from './batch.js'
import { devices } from './devices.js'
import { definition, policy } from './extensions.js'
import { nodes, scheduler } from './nodes.js'
import { service, serviceCidr } from './services.js'
import { claims, volumes } from './storage.js'
import { access, namespace, ownership, quota } from './tenancy.js'
import { daemonSet, deployment, replicaSet, replicationController, statefulSet } from './workloads.js'

export const families: Readonly<Record<string, Family>> = {
  deployment,
  statefulset: statefulSet,
  job,
  daemonset: daemonSet,
  nodes,
  scheduler,
  service,
  cronjob: cronJob,
  autoscaler,
  volumes,
  replicaset: replicaSet,
  budget,
  ownership,
  quota,
  namespace,
  replicationcontroller: replicationController,
  claims,
  access,
  definition,
  devices,
  policy,
  servicecidr: serviceCidr,
}

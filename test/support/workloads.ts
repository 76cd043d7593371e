/** Workloads of one pod each, which between them exercise the different chains of controllers that lead to a pod. */
import { deployment, podSpec } from './manifests.js'

const web = deployment('web')
const { selector, template } = web.spec
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
const job = { template: { spec: podSpec({ restartPolicy: 'Never' }) } }

export const workloads = {
  Deployment: web,
  'Deployment with an ephemeral volume': deployment(
    'scratch',
    1,
    podSpec({ volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claim } } }] }),
  ),
  'StatefulSet with a claim': {
    ...web,
    kind: 'StatefulSet',
    spec: { selector, template, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] },
  },
  DaemonSet: { ...web, kind: 'DaemonSet', spec: { selector, template } },
  Job: { ...web, apiVersion: 'batch/v1', kind: 'Job', spec: job },
  CronJob: { ...web, apiVersion: 'batch/v1', kind: 'CronJob', spec: { schedule: '* * * * *', jobTemplate: { spec: job } } },
}

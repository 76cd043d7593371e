/** The number of jobs that hunt chooses. */
import t from 'tap'
import { findCallback, jobsFor, reasonForOneJob } from '../../../src/finders/hunt/search/job-count.js'

t.test('cores and memory bound the jobs', async (t) => {
  const jobs = (cores, gibibytes, settings = {}) => jobsFor({ cores, freeBytes: gibibytes * 2 ** 30 }, settings)
  t.same([jobs(2, 16), jobs(64, 256), jobs(0.2, 16), jobs(8, 2), jobs(8, -1)], [6, 8, 1, 5, 1])
  t.same([jobs(8, 4, { cluster: { nodes: 100 } }), jobs(8, 4, { replicas: 5 })], [1, 4])
})

t.test('what jobs could share by accident means one job', async (t) => {
  const reason = (settings, workload = { steps: [] }, name = 'sim') =>
    reasonForOneJob({ settings, workload, cluster: { runtime: { name } } })
  t.equal(reason({ cluster: { name: 'a', port: 0 }, onCluster() {} }), undefined)
  t.match(
    [{ check: ['ls'] }, { reset: ['rm'] }, { chart: 'c' }, { setup() {} }, { cluster: { port: 6443 } }].map((one) => reason(one)),
    [/--check/, /--reset/, /pods/, /setup/, /cluster.port/],
  )
  t.match([reason({}, { command: ['sh'] }), reason({}, undefined, 'process')], [/workload/, /pods/])
})

t.test('webhooks and APIServices that may lead to this machine are found', async (t) => {
  const service = { name: 'hook', namespace: 'default' }
  const callers = (clientConfig) => [
    { apiVersion: 'admissionregistration.k8s.io/v1', webhooks: [{ clientConfig }] },
    { apiVersion: 'apiextensions.k8s.io/v1', spec: { conversion: { webhook: { clientConfig } } } },
    { apiVersion: 'apiregistration.k8s.io/v1', spec: { service: clientConfig.service } },
  ]
  const found = (target, spec) => callers(target).map((one) => findCallback([one, { kind: 'Service', metadata: service, spec }]) === one)
  t.same(found({ url: 'https://localhost:9443' }, {}), [true, true, false])
  t.same(found({ service }, { externalName: 'localhost' }), [true, true, true])
  t.same(found({ service }, { selector: { app: 'hook' } }), [false, false, false])
})

/** Both API servers call a webhook for each certificate case. */
import t from 'tap'
import { certificateCases, pemOf, serveCase } from '../support/certificate-cases.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

t.setTimeout(300_000)

t.test('kube-apiserver and Troupe trust the same webhooks', { skip: noOracle, timeout: 280_000 }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream, troupe } = await servers.start()
  const hooks = await Promise.all(certificateCases.map(([, one]) => serveCase(t, one)))
  const webhooks = certificateCases.map(([, { bundle }], i) => ({
    name: `case-${i}.example.com`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    objectSelector: { matchLabels: { case: String(i) } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['namespaces'], operations: ['CREATE'] }],
    clientConfig: { url: hooks[i].url, caBundle: btoa(pemOf(bundle)) },
  }))
  for (const [side, send] of Object.entries({ upstream, troupe })) {
    const call = async (i) => {
      hooks[i].calls = 0
      const { body } = await send('POST', '/api/v1/namespaces?dryRun=All', { metadata: { name: 'a', labels: { case: String(i) } } })
      return { calls: hooks[i].calls, message: body.message }
    }
    await send('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', { metadata: { name: 'cases' }, webhooks })
    await until('the webhooks are in effect', async () => (await call(0)).calls > 0)
    for (const [i, [name, , refusal]] of certificateCases.entries())
      t.match(await call(i), { calls: refusal ? 0 : 1, message: refusal }, `${side}: ${name}`)
  }
})

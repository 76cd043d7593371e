import t from 'tap'
import { credentialsFor } from '../../../src/kubernetes/images/credentials.js'
import { proxyFor } from '../../../src/kubernetes/images/drivers/connections.js'
import { endpointsFor } from '../../../src/kubernetes/images/drivers/endpoints.js'
import { readSettings } from '../../../src/kubernetes/images/drivers/settings.js'
import { formatReference, parseReference } from '../../../src/kubernetes/images/reference.js'

const digest = `sha256:${'a'.repeat(64)}`

t.test("references get Docker's defaults", async (t) => {
  for (const [given, full] of Object.entries({
    nginx: 'docker.io/library/nginx:latest',
    'index.docker.io/nginx:1.27': 'docker.io/library/nginx:1.27',
    'team/my__app': 'docker.io/team/my__app:latest',
    'localhost/app': 'localhost/app:latest',
    'localhost:5000': 'docker.io/library/localhost:5000',
    '[::1]:5000/a/b:V1': '[::1]:5000/a/b:V1',
    [`r.test/app:1@${digest}`]: `r.test/app@${digest}`,
  }))
    t.equal(formatReference(parseReference(given)), full)
  for (const bad of ['', 'Nginx', 'a:', 'a b', 'r.test/../x', '../x', 'a@sha256:12', 'https://r.test/a', 'a?b', 'a'.repeat(256)])
    t.throws(() => parseReference(bad), { code: 'InvalidImageName' }, bad.slice(0, 20))
})

t.test('credentials match by host, port and path, most specific first', async (t) => {
  const keys = ['*.r.test', 'eu.r.test', 'eu.r.test/team', 'eu.r.test:5000', 'https://index.docker.io/v1/']
  const auths = Object.fromEntries(keys.map((key) => [key, { username: key }]))
  const users = (image) => credentialsFor(image, ['not JSON', JSON.stringify({ auths })]).map(({ username }) => username)
  t.same(users('eu.r.test/team/app'), ['eu.r.test/team', 'eu.r.test', '*.r.test'])
  t.same(users('eu.r.test:5000/app'), ['eu.r.test:5000'])
  t.same(users('nginx'), ['https://index.docker.io/v1/'])
  t.same(['r.test/app', 'a.eu.r.test/app', 'eu.r.test.example/app'].flatMap(users), [])
  t.same(
    credentialsFor('r.test/a', [JSON.stringify({ 'r.test': { auth: btoa('u:p:q') } })]),
    [{ username: 'u', password: 'p:q' }],
    '.dockercfg',
  )
})

t.test('a named mirror falls back to its registry, and a wildcard does not', async (t) => {
  const hosts = (mirrors, registry = 'docker.io') => endpointsFor(registry, readSettings({ mirrors, env: {} })).map(({ url }) => url.host)
  t.same(hosts('docker.io=https://a.test,other.test=https://b.test'), ['a.test', 'registry-1.docker.io'])
  t.same(hosts('*=http://b.test,docker.io=https://a.test'), ['a.test', 'b.test'])
  t.same(hosts('docker.io=https://a.test,docker.io=off'), ['a.test'])
  t.same(hosts('*=off'), [])
  t.same(hosts('*=off', 'localhost:5000'), ['localhost:5000'])
  for (const bad of ['https://a.test', '*=a.test', '*=https://u:p@a.test']) t.throws(() => hosts(bad), { code: 'InvalidOption' })
})

t.test('NO_PROXY takes domains, ports and address ranges', async (t) => {
  const env = { https_proxy: 'proxy.test:3128', NO_PROXY: '.corp.test, one.test:443,192.0.2.0/25' }
  const hosts = ['a.corp.test', 'notcorp.test', 'one.test', 'one.test:8443', '192.0.2.1', '192.0.2.200', 'localhost']
  t.same(
    hosts.filter((host) => proxyFor(new URL(`https://${host}`), env)),
    ['notcorp.test', 'one.test:8443', '192.0.2.200'],
  )
})

/** /flagz and /statusz, as text and as objects of config.k8s.io. */
import t from 'tap'
import { createServerHarness } from '../../support/server-harness.js'

t.test('/flagz reports the flags and /statusz reports the server’s status', async (t) => {
  const harness = await createServerHarness({
    api: { flags: { 'event-ttl': '5m', 'api-audiences': 'one,two', 'runtime-config': { 'api/beta': true } } },
  })
  t.teardown(() => harness.close())
  const get = (path: string, accept?: string) => harness.request('GET', path, { headers: accept === undefined ? {} : { accept } })
  const as = (kind: string, version = 'v1beta1') => `application/json;v=${version};g=config.k8s.io;as=${kind}`

  const flags = (await get('/flagz', as('Flagz'))).json
  t.match(flags, { kind: 'Flagz', apiVersion: 'config.k8s.io/v1beta1', metadata: { name: 'apiserver' } })
  t.match(flags.flags, {
    'event-ttl': '5m',
    'api-audiences': '[one,two]',
    'runtime-config': 'api/beta=true',
    'request-timeout': '1m0s',
    'token-auth-file': '',
    'cert-dir': '',
    'storage-backend': 'etcd3',
  })
  for (const accept of [undefined, '*/*', 'text/plain', 'application/json, text/plain'])
    t.match(await get('/flagz', accept), {
      text: /^\napiserver flagz\nWarning: [^\n]+\n(.*\n)*event-ttl=5m\n/,
      headers: { 'content-type': /^text\/plain/ },
    })

  const status = (await get('/statusz', as('Statusz'))).json
  t.match(status, { kind: 'Statusz', binaryVersion: '1.36.0', emulationVersion: '1.36', uptimeSeconds: Number })
  t.match(status.startTime, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
  t.same(status.paths, ['/configz', '/flagz', '/healthz', '/livez', '/metrics', '/readyz', '/statusz', '/version'])
  t.match(
    (await get('/statusz')).text,
    /^\napiserver statusz\nWarning: .*\n\nStarted: \w{3} \w{3} [ \d]\d [\d:]{8} UTC \d{4}\nUp: 0 hr 00 min \d\d sec\n/,
  )

  const old = await get('/statusz', 'application/yaml;v=v1alpha1;g=config.k8s.io;as=Statusz')
  t.match(old, {
    headers: { warning: /^299 - "This version of the statusz endpoint is deprecated/ },
    text: /^apiVersion: config.k8s.io\/v1alpha1\n/,
  })

  const refused = ['application/json', 'text/html', as('Flagz'), as('Statusz', 'v1'), `text/plain;as=Statusz`]
  for (const accept of refused)
    t.match(await get('/statusz', accept), {
      status: 406,
      json: { message: /^only the following media types are accepted: application\/json, application\/yaml, text\/plain$/ },
    })
  t.equal((await harness.request('GET', '/flagz', { as: 'nobody' })).status, 403)
})

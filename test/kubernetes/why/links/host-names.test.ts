/**
 * The check of host names in a pod's variables, arguments and ConfigMaps. An expected result such as "blocks UnknownHost Deployment/api
 * FIELD" has the effect, the reason, the object and the field to correct. The effect is `blocks` if requests must fail, and `note` if they
 * only may.
 */
import t from 'tap'
import { addressesIn } from '../../../../src/kubernetes/why/links/requests/addresses.js'
import { brokenLinks, deployment, envOf, expectLinks, objectOf, policy, service } from './request-objects.js'

const postgres = [deployment('postgres', { ports: [{ containerPort: 5432 }] }), service('postgres', { ports: [{ port: 5432 }] })]
const client = (variables: Record<string, string>, pod = {}) => deployment('api', { env: envOf(variables) }, pod)
const first = 'Deployment/api containers[0].env[0].value'

t.test('addresses are found in settings, and uncertain ones are marked', async (t) => {
  // Each case has a key, its value, and the addresses that must be found. "?" marks an address that is only a guess.
  for (const [key, value, expected] of [
    ['DB_HOST', 'db', 'db'],
    ['DB_NAME', 'db', ''],
    ['APP_SERVER', 'gunicorn', 'gunicorn?'],
    ['CACHE', 'redis:6379', 'redis:6379?'],
    ['SIDECAR_IMAGE', 'redis:6379', ''],
    ['BROKERS', 'a:9092, b:9092', 'a:9092 b:9092'],
    ['X', 'jdbc:postgresql://db.shop:5432/orders?ssl=true', 'db.shop:5432'],
    ['X', 'mongodb://u:p@a-0.a:27017,a-1.a:27017/x', 'a-0.a:27017 a-1.a:27017'],
    ['X', 'postgres://u:$(PASSWORD)@db/x', 'db'],
    ['X', 'user:pw@tcp(db:3306)/x', 'db:3306'],
    ['X', 'host=db port=5433 user=u', 'db:5433'],
    ['X', 'Server=db,1433;Database=x', 'db:1433'],
    ['X', 'a=http://a-0.a:2380,b=http://a-1.a:2380', 'a-0.a:2380 a-1.a:2380'],
    ['X', 'dns:///api:9000', 'api:9000'],
    ['X', 's3://bucket/key', ''],
    ['X', 'http://localhost:80', ''],
    ['DB_HOST', '10.0.0.1', ''],
    ['', 'redis-cli -h node-"$i" ping', ''],
    ['IMAGE_SERVICE_URL', 'http://thumb:81', 'thumb:81'],
    ['NO_PROXY', 'a.b.svc', ''],
    ['', 'until nc -z db 5432; do sleep 1; done', 'db:5432?'],
    ['app.yaml', 'db:\n  host: db\n  port: 5432\n# url: http://old\nurl: "http://api:80/x"', 'db:5432? api:80?'],
    ['nginx.conf', 'upstream app {\n server api:80;\n}\nproxy_pass http://app;', 'api:80?'],
  ]) {
    const found = addressesIn(key, value).map(({ host, port, isSure }) => `${host}${port ? `:${port}` : ''}${isSure ? '' : '?'}`)
    t.equal(found.join(' '), expected, `${key}=${value}`)
  }
})

t.test('no part of a credential is taken for an address', async (t) => {
  for (const password of [
    'hunter',
    '4711/hunter',
    'a@hunter',
    'hunter:4711',
    'hunter#1',
    'a,hunter:4711',
    'a hunter:4711',
    'a;host=hunter;',
    "a'hunter:4711",
  ])
    for (const text of [
      `postgres://admin:${password}@db:5432/x`,
      `admin:${password}@tcp(db:5432)/x`,
      `a: 1\nurl: redis://admin:${password}@db\n`,
    ])
      t.notMatch(JSON.stringify(addressesIn('DATABASE_URL', text)), /admin|hunter|4711/, text)
  t.strictSame(addressesIn('DB_PASSWORD', 'http://hunter:4711'), [])
  const secret = objectOf('v1', 'Secret', 's', { stringData: { DB_HOST: 'postgers' } })
  t.strictSame(await brokenLinks([...postgres, secret, deployment('api', { envFrom: [{ secretRef: { name: 's' } }] })]), [])
})

t.test('an unknown host name blocks if it misspells a Service, and is otherwise at most a note', async (t) => {
  const check = (host: string, effect?: string, text = '', pod = {}) =>
    expectLinks(t, host, [...postgres, client({ DB_HOST: host }, pod)], effect ? [`${effect} UnknownHost ${first}`] : [], text)
  for (const host of [
    'postgres',
    'postgres.shop',
    'postgres.shop.svc',
    'postgres.shop.svc.cluster.local.',
    'postgres.shop.svc.cluster2.local',
  ])
    await check(host)
  for (const host of ['postgres.example.com', 'postgres.org', 'kubernetes.default.svc', 'jaeger.tracing.svc', '$(OTHER)', 'db-$(N)'])
    await check(host)
  for (const host of ['postgers', 'postgers.shop', 'postgers.shop.svc.cluster.local'])
    await check(host, 'blocks', 'Service postgres has a similar name')
  for (const host of ['postgres.shpo', 'postgres.shpo.svc']) await check(host, 'blocks', 'in the namespace shop')
  for (const host of ['postgres.shop.cluster.local', 'postgres.svc.cluster.local', 'postgres.shop.svc.cluster.locl'])
    await check(host, 'blocks', 'full name is postgres.shop.svc.cluster.local')
  await check('my-postgres:5432', 'note')
  await check('postgres.shop.svc.cluster-a.local')
  await check('my-postgres:9187', 'note')
  await check('mysql', 'note')
  await check('postgres.data.svc', 'note')
  await check('postgers', undefined, '', { hostAliases: [{ ip: '10.0.0.1', hostnames: ['postgers'] }] })
  await check('postgers', 'note', '', { dnsConfig: { searches: ['example.com'] } })
  const both = client({ REPLICA_HOST: 'postgres-ro:5432', DB_HOST: 'postgres' })
  await expectLinks(t, 'a second server from elsewhere', [...postgres, both], [`note UnknownHost ${first}`])
  const withHost = (pod) => [...postgres, client({ DB_HOST: 'postgres' }, pod)]
  await expectLinks(t, 'hostNetwork', withHost({ hostNetwork: true }), ['blocks NoClusterDns Deployment/api hostNetwork'])
  await expectLinks(t, 'with its dnsPolicy', withHost({ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }), [])
})

t.test('the port of an address must be a port of its Service', async (t) => {
  const web = [deployment('web'), service('web', { ports: [{ port: 81, targetPort: 8080 }] })]
  await expectLinks(
    t,
    "the pod's port",
    [...web, client({ X: 'http://web:8080' })],
    [`blocks UnknownPort ${first}`],
    'targetPort of its port 81',
  )
  await expectLinks(t, "the scheme's port", [...web, client({ X: 'http://web/' })], [`blocks UnknownPort ${first}`], 'implies 80')
  await expectLinks(t, 'a port in another variable', [...web, client({ X: 'http://web', Y: '81' })], [])
  await expectLinks(
    t,
    'a pair',
    [...web, client({ WEB_PORT: '82', WEB_HOST: 'web' })],
    [`blocks UnknownPort ${first}`],
    'web:82 in WEB_HOST and WEB_PORT',
  )
  await expectLinks(t, "the pod's own PORT", [...web, client({ WEB_HOST: 'web', PORT: '3000' })], [])
  await expectLinks(
    t,
    'its own address',
    [deployment('web', { env: envOf({ SELF_URL: 'http://web:1' }) }), web[1]],
    ['note UnknownPort Deployment/web containers[0].env[0].value'],
  )
  const headless = [deployment('web'), service('web', { clusterIP: 'None' })]
  await expectLinks(t, 'headless', [...headless, client({ X: 'http://web:8080' })], [])
  await expectLinks(t, 'headless does not translate', [...headless, client({ X: 'http://web:80' })], [`note UndeclaredPort ${first}`])
  await expectLinks(
    t,
    'a flag',
    [...web, deployment('api', { args: ['--web-addr', 'web:82'] })],
    ['blocks UnknownPort Deployment/api containers[0].args[1]'],
  )
})

t.test("the name of a StatefulSet's pod must have a DNS record", async (t) => {
  const objects = (host: string, serviceName = 'nodes') => {
    const set = { ...deployment('db'), kind: 'StatefulSet' }
    Object.assign(set.spec, { serviceName, replicas: 2 })
    return [set, service('nodes', { clusterIP: 'None', selector: { app: 'db' } }), client({ DB_HOST: host })]
  }
  for (const host of ['db-1.nodes', 'db-0.nodes.shop.svc.cluster.local', '$(NAME).nodes.shop.svc'])
    await expectLinks(t, host, objects(host), [])
  await expectLinks(t, 'a wrong set', objects('bd-0.nodes'), [`blocks UnknownHost ${first}`], 'nearest is db-0')
  await expectLinks(t, 'a wrong Service', objects('db-0.ndoes'), [`blocks UnknownHost ${first}`])
  await expectLinks(t, 'a wrong serviceName', objects('db-0.nodes', 'db'), ['blocks UnknownHost StatefulSet/db spec.serviceName'])
  await expectLinks(t, 'too few replicas', objects('db-2.nodes'), [`note UnknownHost ${first}`])
})

t.test('addresses in the ConfigMaps that a pod uses are followed too', async (t) => {
  const settings = (data, name = 'settings') => objectOf('v1', 'ConfigMap', name, { data })
  const envFrom = [{ configMapRef: { name: 'settings' } }]
  const wrong = [...postgres, settings({ DB_HOST: 'postgers' })]
  const expected = ['blocks UnknownHost ConfigMap/settings data.DB_HOST']
  await expectLinks(t, 'imported', [...wrong, deployment('api', { envFrom })], expected)
  await expectLinks(
    t,
    'one key',
    [...wrong, deployment('api', { env: [{ name: 'PGHOST', valueFrom: { configMapKeyRef: { name: 'settings', key: 'DB_HOST' } } }] })],
    expected,
  )
  await expectLinks(t, 'overridden', [...wrong, deployment('api', { envFrom, env: envOf({ DB_HOST: 'postgres' }) })], [])
  await expectLinks(t, 'unused', [...wrong, deployment('api'), deployment('a/api', { envFrom })], [])
  const volumes = [{ name: 'v', configMap: { name: 'settings' } }]
  const file = [...postgres, settings({ 'app.ini': '[db]\nurl = postgres://postgers/x' })]
  const volumeMounts = [{ name: 'v', mountPath: '/etc/app' }]
  await expectLinks(
    t,
    'a file',
    [...file, deployment('api', { volumeMounts }, { volumes })],
    ['note UnknownHost ConfigMap/settings data["app.ini"]'],
  )
  await expectLinks(t, 'not mounted', [...file, deployment('api', {}, { volumes })], [])
  const onlyApi = policy('allow', 'postgres', { ingress: [{ from: [{ podSelector: { matchLabels: { app: 'api' } } }] }] })
  const shared = [...postgres, onlyApi, settings({ DB_HOST: 'postgres' }), deployment('api', { envFrom }), deployment('web', { envFrom })]
  await expectLinks(t, 'shared with a workload that need not use it', shared, [
    'note Isolated NetworkPolicy/allow spec.ingress[0].from[0].podSelector',
  ])
})

import t from 'tap'
import { routeRequest } from '../../../src/kubernetes/addons/ingress/router.js'
import { RoutingTable } from '../../../src/kubernetes/addons/ingress/routing-table.js'
import { loadBalancerHostPort } from '../../../src/kubernetes/api/meta/host-ports.js'
import { countScans, itemCount, scansMax } from '../../support/scans.js'

const web = { service: { name: 'web', port: { number: 80 } } }
const regex = { 'nginx.ingress.kubernetes.io/use-regex': 'true' }
const allowList = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '10.0.0.0/8' }
const login = { 'nginx.ingress.kubernetes.io/auth-type': 'basic' }
const ingress = (name, path, annotations = {}) => ({
  metadata: { namespace: 'default', name, annotations },
  spec: { rules: [{ host: 'a.test', http: { paths: [{ path, pathType: 'ImplementationSpecific', backend: web }] } }] },
})

function statuses(pattern, annotations, paths) {
  const table = new RoutingTable([ingress('all', '/'), ingress('admin', pattern, { ...regex, ...annotations })], { checkBackend() {} })
  const request = { scheme: 'http', host: 'a.test', query: '', clientIp: '127.0.0.1' }
  return paths.map((path) => routeRequest(table, undefined, 443, { ...request, path }).status ?? 'forwarded')
}

t.test('a wider rule does not serve a protected path whose pattern is invalid', async (t) => {
  for (const protection of [allowList, login])
    t.strictSame(statuses('/admin/(?!health)', protection, ['/admin/x', '/ADMIN/x', '/shop']), [503, 503, 'forwarded'])
  t.strictSame(statuses('/admins?(?!x)', login, ['/admin']), [503], 'an optional last character')
  t.strictSame(statuses('/admin(?!x)|/staff', login, ['/staff']), [503], 'an alternative')
  t.strictSame(statuses('/admin/(?!health)', {}, ['/admin/x']), ['forwarded'], 'an unprotected path is only left out')
})

t.test('a load balancer uses the source ranges annotation unless the field is set', async (t) => {
  const portWith = (ranges, spec = {}) =>
    loadBalancerHostPort({ metadata: { annotations: { 'service.beta.kubernetes.io/load-balancer-source-ranges': ranges } }, spec }, 80)
  t.equal(portWith('10.0.0.0/8'), undefined)
  t.equal(portWith('10.0.0.0/8, 127.0.0.0/8'), 80)
  t.equal(portWith(' '), 80)
  t.equal(portWith('10.0.0.0/8', { loadBalancerSourceRanges: ['127.0.0.0/8'] }), 80)
})

t.test('the paths of an Ingress are not searched for each path, and a repeated one is reported', async (t) => {
  const large = ingress('large', '/p0')
  for (let i = 0; i < itemCount; i++) large.spec.rules[0].http.paths.push({ path: `/p${i}`, pathType: 'Prefix', backend: web })
  const { result: table, scans } = await countScans(() => new RoutingTable([large], { checkBackend() {} }))
  t.ok(scans <= scansMax, `${scans} searches`)
  t.equal(table.match('a.test', '/p499/x')?.path, '/p499')
  t.strictSame(
    table.problems.get('default/large')?.map(({ message }) => message),
    ['a.test/p0 is already served by Ingress default/large'],
  )
})

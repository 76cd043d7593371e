/**
 * `why` follows a request from a route or a client to a ready pod, on a simulated cluster of two nodes.
 *
 * An expected result such as 'stuck HTTPRoute:NotAttached Gateway:NotFound' is the chain of KIND:REASON pairs that leads to the first root
 * cause. It starts with "stuck" if the object is reported as stuck. An empty string means that no problem is reported.
 */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, type Tools } from '../../support/simulated-cluster.js'
import { inNamespace, templateWith } from './stalls.js'
import { check, workloadOf } from './support.js'

t.setTimeout(300_000)
const policies = api.resourceType('networking.k8s.io/v1', 'networkpolicies', 'NetworkPolicy', true)
const group = 'gateway.networking.k8s.io'
const port = { ports: [{ name: 'http', containerPort: 8080 }] }
const calling = (url: string) => ({ env: [{ name: 'WEB_URL', value: url }] })

/**
 * Creates the Deployment and Service `web` on node-1, and the Deployment `api` on node-2, which calls `web`. The returned expect() checks
 * the answer of `why` for an object, and change() patches the Service's spec.
 */
async function shop(t, given: Tools) {
  const s = await inNamespace(given)
  await s.create(api.deployments, workloadOf('web', {}, port, { nodeName: 'node-1' }))
  await s.create(api.deployments, workloadOf('api', {}, calling('http://user:hunter2@web/x'), { nodeName: 'node-2' }))
  await s.create(api.services, {
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ name: 'a', port: 80, targetPort: 8080 }] },
  })
  await s.wait(3)
  const expect = async (object: string, path: string, text: RegExp | string = '') => {
    await check(t, given, object, path, text, { namespace: s.namespace })
    const [type, name] = object.split('/')
    const printed = await s.why({ resource: type } as never, name)
    t.comment(printed.replace(/^.*?\n\n/s, ''))
    t.notMatch(printed, 'hunter2')
  }
  const change = (spec) => s.patch(api.services, 'web', { spec }).then(() => s.wait(1))
  return { s, expect, change }
}

await playTests(
  t,
  process.env.TROUPE_SEED ?? '1',
  {
    async 'a guess about an unready workload is printed once'(t, given) {
      const s = await inNamespace(given)
      const settings = { env: [{ name: 'DB_URL', value: `http://db.${s.namespace}.svc.cluster.local:81` }] }
      await s.create(api.deployments, workloadOf('api', {}, settings, { nodeSelector: { absent: 'label' } }))
      await s.wait(3)
      t.equal((await s.why(api.deployments, 'api')).match(/there is no Service db/g)?.length, 1)
    },

    async 'a workload that is ready between two crashes has a note about its restarts'(t, given) {
      const s = await inNamespace(given)
      const crashing = workloadOf('api')
      crashing.spec.template.metadata.annotations = { 'troupe.dev/run-seconds': '20', 'troupe.dev/exit-code': '3' }
      await s.create(api.deployments, crashing)
      await s.wait(10)
      await check(t, given, 'deploy/api', '', '', { namespace: s.namespace })
      await s.wait(52)
      await check(t, given, 'deploy/api', 'Deployment:Restarted Pod:Restarted', /Note:.*2 times: .*code 3/s, { namespace: s.namespace })
      await s.remove(api.deployments, 'api')
    },

    async 'a wrong port, selector or host name is reported for the client that uses it'(t, given) {
      const { s, expect, change } = await shop(t, given)
      await expect('deploy/api', '', /Checked: .*Service web/)
      await expect('svc/web', '')
      await change({ ports: [{ port: 81, targetPort: 8080 }] })
      await expect(
        'deploy/api',
        'stuck Deployment:UnknownPort',
        /env\[0\].value has the address web in WEB_URL, but Service web has only the port 81/,
      )
      await expect('svc/web', 'Deployment:UnknownPort', 'Note:')
      await change({ ports: [{ port: 80, targetPort: 8080 }], selector: { app: 'wev' } })
      await expect(
        'deploy/api',
        'Deployment:BackendUnavailable Service:NoMatchingPods',
        /Note:.*spec.selector.*Deployment web has app=web/s,
      )
      await change({ selector: { app: 'web' } })
      await s.patch(api.deployments, 'api', templateWith(calling('http://wev:80')))
      await s.wait(3)
      await expect('deploy/api', 'stuck Deployment:UnknownHost', 'Service web has a similar name')
      await expect('svc/web', 'Deployment:UnknownHost')
      await s.patch(api.deployments, 'api', templateWith(calling('http://tracing:4317')))
      await s.wait(3)
      await expect('deploy/api', 'Deployment:UnknownHost', 'Note:')
    },

    async 'internalTrafficPolicy Local blocks a client on a node without an endpoint'(t, given) {
      const { s, expect, change } = await shop(t, given)
      await change({ internalTrafficPolicy: 'Local' })
      await expect('deploy/api', 'stuck Deployment:NoLocalEndpoint', "no ready pod on the client's node node-2")
      await s.remove(api.deployments, 'api')
      await s.wait(3)
      await expect('svc/web', 'Service:NoLocalEndpoint', /Note:\n.*spec.internalTrafficPolicy is Local.*node-2/)
      await s.create(api.pods, {
        ...templateWith(port).spec.template,
        metadata: { name: 'more', labels: { app: 'web' } },
        spec: { ...templateWith(port).spec.template.spec, nodeName: 'node-2' },
      })
      await s.wait(3)
      await expect('svc/web', '')
    },

    async 'a NetworkPolicy that denies a request is reported for the Service, the client and itself'(t, given) {
      const { s, expect } = await shop(t, given)
      const allow = (app: string, number: number) => ({
        spec: {
          podSelector: { matchLabels: { app: 'web' } },
          ingress: [{ from: [{ podSelector: { matchLabels: { app } } }], ports: [{ port: number }] }],
        },
      })
      await s.create(policies, allow('api', 80))
      for (const object of ['svc/web', 'netpol/x'])
        await expect(object, 'stuck NetworkPolicy:Isolated', "a policy applies to the pod's port")
      await expect('deploy/api', 'stuck NetworkPolicy:Isolated', 'spec.ingress[0].ports[0].port of NetworkPolicy x')
      await s.patch(policies, 'x', allow('apj', 8080))
      for (const object of ['svc/web', 'netpol/x'])
        await expect(object, 'stuck NetworkPolicy:Isolated', 'Deployment api has app=api instead of app=apj')
      await s.patch(policies, 'x', allow('api', 8080))
      for (const object of ['svc/web', 'netpol/x', 'deploy/api']) await expect(object, '')
    },

    async 'an Ingress depends only on its own port of a Service'(t, given) {
      const { s, change } = await shop(t, given)
      await s.create(api.ingresses, { spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } })
      await change({
        ports: [
          { name: 'a', port: 80, targetPort: 'http' },
          { name: 'b', port: 90, targetPort: 'metrics' },
        ],
      })
      t.match(await s.why(api.services, 'web'), /Stuck:\n.*spec.ports\[1\].*metrics/)
      t.notMatch(await s.why(api.ingresses, 'x'), 'metrics')
      await change({ ports: [{ port: 80, targetPort: 8081 }] })
      t.match(await s.why(api.ingresses, 'x'), /routes to Service web\n.*targetPort 8081\/TCP, but its pods declare only 8080/)
    },

    async 'an HTTPRoute reports a missing Gateway, GatewayClass or Service, and a backend without pods'(t, given) {
      const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
      const [routes, gateways, classes] = [
        api.resourceType(`${group}/v1`, 'httproutes', 'HTTPRoute', true),
        api.resourceType(`${group}/v1`, 'gateways', 'Gateway', true),
        api.resourceType(`${group}/v1`, 'gatewayclasses', 'GatewayClass', false),
      ]
      for (const { resource: plural, kind, namespaced } of [routes, gateways, classes])
        await given.create(api.customResourceDefinitions, {
          metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, for a test' } },
          spec: {
            group,
            names: { plural, kind },
            scope: namespaced ? 'Namespaced' : 'Cluster',
            versions: [{ name: 'v1', served: true, storage: true, schema }],
          },
        })
      const { s, expect } = await shop(t, given)
      const to = (name: string) => ({ spec: { parentRefs: [{ name: 'x' }], rules: [{ backendRefs: [{ name, port: 80 }] }] } })
      await s.create(routes, to('web'))
      await expect('httproutes/x', 'stuck HTTPRoute:NotAttached Gateway:NotFound')
      await s.create(gateways, { spec: { gatewayClassName: 'x', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] } })
      await expect('httproutes/x', 'stuck Gateway:NoAddress GatewayClass:NotFound')
      await s.create(classes, {})
      await expect('httproutes/x', '')
      await s.patch(routes, 'x', to('wev'))
      await expect(
        'httproutes/x',
        'stuck HTTPRoute:BackendUnavailable Service:NotFound',
        /backendRefs\[0\].name.*Service web has a similar name/,
      )
      await s.patch(routes, 'x', to('web'))
      await s.patch(api.deployments, 'web', { spec: { replicas: 0 } })
      await s.wait(3)
      await expect('httproutes/x', 'HTTPRoute:BackendUnavailable Service:NoMatchingPods Deployment:ScaledToZero')
    },
  },
  2,
)

/** Tests what the cluster derives from the controllers' definitions. */
import t from 'tap'
import { controllerAccounts, controllerWorkers } from '../../../src/cluster/threads/topology/controllers.js'
import { userOfSender } from '../../../src/kubernetes/apiserver/authn/sender.js'
import { bootstrapPolicy } from '../../../src/kubernetes/apiserver/authz/bootstrap-policy.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { loadController } from '../../../src/kubernetes/controllers/loader.js'

t.test('the loader returns the controller of each definition', async (t) => {
  for (const name of controllerNames) t.equal((await loadController(name)).name, name)
})

t.test("only the signing controller gets the CA's key", async (t) => {
  const workers = controllerWorkers({ nodes: [], runtime: 'sim' }, { pki: { caCertificate: 'CA', caKey: 'SECRET' }, directory: '/data' })
  t.strictSame(
    workers.filter((spec) => JSON.stringify(spec).includes('SECRET')).map(({ start }) => start.name),
    ['certificatesigningrequest-signing-controller'],
  )
})

t.test("a definition's rules are bound to its service account, and only while its API is enabled", async (t) => {
  const name = 'system:controller:podcertificaterequestcleaner'
  const objectsWith = (apis) => bootstrapPolicy(apis, controllerAccounts).filter(({ metadata }) => metadata.name === name)
  t.strictSame(objectsWith([]), [])
  t.match(objectsWith(['certificates.k8s.io/v1beta1']), [
    { kind: 'ClusterRole', rules: [{ resources: ['podcertificaterequests'] }] },
    { roleRef: { name }, subjects: [{ kind: 'ServiceAccount', namespace: 'kube-system', name: 'podcertificaterequestcleaner' }] },
  ])
})

t.test('rules that need no optional API are always created, under the name of the controller', async (t) => {
  const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['delete'] }]
  const added = bootstrapPolicy([], [{ name: 'new-controller', rules }]).filter(({ metadata }) => metadata.name.includes('new-controller'))
  t.match(added, [{ metadata: { name: 'system:controller:new-controller' }, rules }, { subjects: [{ name: 'new-controller' }] }])
})

t.test("only an actor with the controller role gets a controller's identity", async (t) => {
  const userOf = (role, name) => userOfSender({ role, name, incarnation: 1 }, controllerAccounts).name
  t.equal(userOf('controller', 'daemonset-controller'), 'system:serviceaccount:kube-system:daemon-set-controller')
  t.equal(userOf('controller', 'serviceaccount-token-controller'), 'system:kube-controller-manager')
  for (const role of ['addon', 'other']) t.not(userOf(role, 'serviceaccount-token-controller'), 'system:kube-controller-manager')
})

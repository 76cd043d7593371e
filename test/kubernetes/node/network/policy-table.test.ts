/** Which pods and ports a NetworkPolicy's nftables table names. data-plane.test.ts sends real packets through such tables. */
import t from 'tap'
import { podInterface } from '../../../../src/kubernetes/node/network/node-tables.js'
import { policyRules } from '../../../../src/kubernetes/node/proxy/policy-table.js'

const pod = (name, podIP, { phase = 'Running', ...spec } = {}) => ({
  metadata: { namespace: 'default', name, uid: name, labels: { name } },
  spec: { nodeName: 'here', containers: [], ...spec },
  status: { phase, podIP },
})
const allowing = (rule) => ({
  metadata: { namespace: 'default', name: 'allow' },
  spec: { podSelector: {}, policyTypes: ['Ingress'], ingress: [rule] },
})
const rulesOf = (policies, pods, podCidr?) => policyRules({ node: 'here', podCidr, policies, pods, namespaces: [] })
const elementsOf = ({ table }, prefix) => Object.keys(Object.entries(table.sets).find(([name]) => name.startsWith(prefix))[1].elements)
const allowRulesOf = ({ table }) => Object.entries(table.chains).find(([name]) => name.startsWith('Ingress-policy-'))[1].rules
const web = pod('web', '10.0.0.1')

t.test('a pod selector does not admit the address of a finished or host-network pod', async (t) => {
  const others = [pod('done', '10.0.0.2', { phase: 'Succeeded' }), pod('failed', '10.0.0.3', { phase: 'Failed' })]
  const pods = [web, ...others, pod('host', '172.30.0.2', { hostNetwork: true })]
  t.same(elementsOf(rulesOf([allowing({ from: [{ podSelector: {} }] })], pods), 'peers-'), ['10.0.0.1'])
})

t.test("only this node's pods are isolated", async (t) => {
  const rules = rulesOf([allowing({})], [web, pod('far', '10.0.1.1', { nodeName: 'there' })])
  t.same(rules.interfaces, [podInterface('web')])
  t.same(elementsOf(rules, 'Ingress-isolated'), [`"${podInterface('web')}"`])
})

t.test('a port rule matches its protocol, and its number or range if it has one', async (t) => {
  const ports = [{ protocol: 'UDP' }, { port: 80 }, { port: 80, endPort: 80 }, { port: 80, endPort: 90 }]
  t.same(allowRulesOf(rulesOf([allowing({ ports })], [web])), [
    'meta l4proto 17 accept',
    'meta l4proto 6 th dport 80 accept',
    'meta l4proto 6 th dport 80 accept',
    'meta l4proto 6 th dport 80-90 accept',
  ])
})

t.test('a named port opens no port of another name or protocol', async (t) => {
  const ports = [
    { name: 'api', containerPort: 1 },
    { name: 'api', containerPort: 2, protocol: 'UDP' },
    { name: 'admin', containerPort: 3 },
  ]
  const pods = [pod('web', '10.0.0.1', { containers: [{ ports }] })]
  t.same(elementsOf(rulesOf([allowing({ ports: [{ port: 'api' }] })], pods), 'ports-'), ['10.0.0.1 . 1'])
})

t.test('with CNI, a local pod whose address is not in the API yet gets no traffic while any policy exists', async (t) => {
  const pods = [web, pod('starting', undefined), pod('far', '10.0.1.1', { nodeName: 'there' })]
  const rules = rulesOf([allowing({})], pods, '10.0.0.0/24')
  t.same(elementsOf(rules, 'known-pods'), ['10.0.0.1'])
  t.same(elementsOf(rules, 'Ingress-isolated'), ['10.0.0.1'])
  t.ok(rules.table.chains.Ingress.rules.includes('ip daddr 10.0.0.0/24 ip daddr != @known-pods drop'))
  t.ok(rules.table.chains.Egress.rules.includes('ip saddr 10.0.0.0/24 ip saddr != @known-pods drop'))
  t.notMatch(rulesOf([], pods, '10.0.0.0/24').table.chains.Ingress.rules.join(), /drop/)
})

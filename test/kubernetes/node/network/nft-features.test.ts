import t from 'tap'
import { nftFeatures } from '../../../../src/base/nft-features.js'
import { tableUpdate } from '../../../../src/kubernetes/node/network/nftables.js'
import { nodeTable } from '../../../../src/kubernetes/node/network/node-tables.js'
import { policyRules } from '../../../../src/kubernetes/node/proxy/policy-table.js'
import { serviceRules } from '../../../../src/kubernetes/node/proxy/service-table.js'

t.test('the probe tries every nftables keyword that real tables use', async (t) => {
  const metadata = { name: 'web', namespace: 'default', uid: 'u', labels: { 'kubernetes.io/service-name': 'web' } }
  const spec = { type: 'NodePort', clusterIP: '10.96.0.5', sessionAffinity: 'ClientIP', externalTrafficPolicy: 'Local' }
  const endpoints = ['10.244.1.2', '10.244.1.3'].map((ip) => ({ addresses: [ip], nodeName: 'n', conditions: { ready: true } }))
  const tables = [
    nodeTable('172.30.0.2', [{ ip: '10.244.1.2', mappings: [{ hostPort: 80, containerPort: 80 }] }]),
    serviceRules({
      node: { name: 'n', ip: '172.30.0.2', podCidr: '10.244.1.0/24' },
      services: [{ metadata, spec: { ...spec, ports: [{ port: 80, nodePort: 30_080 }] } }],
      slices: [{ metadata, addressType: 'IPv4', endpoints, ports: [{ name: '', port: 80, protocol: 'TCP' }] }],
    }).table,
    policyRules({
      node: 'n',
      policies: [{ metadata, spec: { policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: {} }], ports: [{ port: 80 }] }] } }],
      pods: [{ metadata, spec: { nodeName: 'n' }, status: { podIP: '10.244.1.2' } }],
      namespaces: [],
    }).table,
  ]
  const keywords = (text) => new Set(text.match(/(?<=\s)[a-z]+(?=[\s;,])/g))
  const used = keywords(tables.map((table) => `${tableUpdate('t', undefined, table).join('\n')}\n`).join(''))
  const tried = keywords(nftFeatures.map(({ commands }) => `\n${commands}\n`).join(''))
  // Commands and chain names, and hooks and jumps, which every kernel with nftables has.
  const basic = ['t', 'add', 'delete', 'element', 'refuse', 'frontends', 'hairpins', 'input', 'output', 'goto', 'jump']
  t.ok(['numgen', 'update', 'fib', 'vmap'].every((word) => used.has(word)))
  t.same(
    [...used].filter((word) => !tried.has(word) && !basic.includes(word)),
    [],
  )
})

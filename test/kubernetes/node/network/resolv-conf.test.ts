/** Tests a pod's resolv.conf for each dnsPolicy and dnsConfig. */
import t from 'tap'
import type { Pod } from '../../../../src/kubernetes/api/types/core-v1.js'
import { formatResolvConf, parseResolvConf, podResolvConf } from '../../../../src/kubernetes/node/network/resolv-conf.js'

const host = parseResolvConf(
  '# by hand\ndomain old\nsearch corp.example .\nnameserver 192.0.2.1 ; first\nnameserver 192.0.2.2\noptions edns0 timeout:1\n',
)
const pod = (spec: object): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'ns' } as Pod['metadata'],
  spec: { containers: [], ...spec },
})
const fileOf = (spec: object, clusterDns: string | undefined = '10.96.0.10'): string =>
  formatResolvConf(podResolvConf(pod(spec), host, { clusterDns, clusterDomain: 'cluster.local' }))

const ofHost = 'search corp.example\nnameserver 192.0.2.1\nnameserver 192.0.2.2\noptions edns0 timeout:1\n'
const ofCluster = 'search ns.svc.cluster.local svc.cluster.local cluster.local corp.example\nnameserver 10.96.0.10\noptions ndots:5\n'

t.test('dnsPolicy selects the cluster or host resolvers', async (t) => {
  t.equal(fileOf({}), ofCluster)
  t.equal(fileOf({ dnsPolicy: 'Default' }), ofHost)
  t.equal(fileOf({ dnsPolicy: 'ClusterFirst', hostNetwork: true }), ofHost)
  t.equal(fileOf({ dnsPolicy: 'ClusterFirstWithHostNet', hostNetwork: true }), ofCluster)
  t.equal(
    formatResolvConf(podResolvConf(pod({}), host, { clusterDns: undefined, clusterDomain: 'cluster.local' })),
    ofHost,
    'without cluster DNS',
  )
})

t.test('dnsConfig adds servers and search domains without duplicates, and overrides options', async (t) => {
  const dnsConfig = {
    nameservers: ['1.1.1.1', '10.96.0.10'],
    searches: ['my.search', 'svc.cluster.local'],
    options: [{ name: 'ndots', value: '2' }, { name: 'edns0' }],
  }
  t.equal(
    fileOf({ dnsPolicy: 'None', dnsConfig }),
    'search my.search svc.cluster.local\nnameserver 1.1.1.1\nnameserver 10.96.0.10\noptions ndots:2 edns0\n',
  )
  t.equal(
    fileOf({ dnsConfig }),
    'search ns.svc.cluster.local svc.cluster.local cluster.local corp.example my.search\nnameserver 10.96.0.10\nnameserver 1.1.1.1\noptions ndots:2 edns0\n',
  )
  t.match(fileOf({ dnsPolicy: 'Default', dnsConfig }), /^nameserver 1\.1\.1\.1\noptions/m, 'at most three name servers')
})

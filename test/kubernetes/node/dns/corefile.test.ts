/** What the cluster DNS answers under a given configuration. The expected results follow CoreDNS's plugins. */
import fc from 'fast-check'
import t from 'tap'
import { stockCorefile } from '../../../../src/base/cluster-names.js'
import { createRandom } from '../../../../src/base/random.js'
import { writeResponse } from '../../../../src/kubernetes/node/dns/drivers/wire.js'
import { ingressHosts, nodeKeys } from '../../../../src/kubernetes/node/dns/machine-names.js'
import { emptyResponse } from '../../../../src/kubernetes/node/dns/message.js'
import { createResolver } from '../../../../src/kubernetes/node/dns/resolver.js'

const web = 'web.default.svc.cluster.local'
const stock = stockCorefile('cluster.local')
const services = { 'default/web': '10.96.0.7', 'kube-system/kube-dns': '10.96.0.10' }
const outside = { 'example.com': '192.0.2.1', 'app.localtest.me': '127.0.0.1' }
const nodes = [{ metadata: { name: 'node-1' }, status: { addresses: [{ type: 'InternalIP', address: '172.30.0.2' }] } }]
const ingress = (host, ...ips) => ({ spec: { rules: [{ host }] }, status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } } })
const answerOf = (name, address) => ({ ...emptyResponse('NOERROR'), answers: [{ name, ttl: 9, data: { type: 'A', address } }] })

/** The host's resolvers know `outside`. Any other server answers with its own address. */
async function upstream({ name, type }, { servers: [server] }) {
  const address = server === 'host' ? outside[name] : server.ip
  return !address ? emptyResponse('NXDOMAIN') : type === 'A' ? answerOf(name, address) : emptyResponse('NOERROR')
}

function serve(custom, coredns = { Corefile: stock }, ingresses = []) {
  const service = (namespace, name) => {
    const clusterIP = services[`${namespace}/${name}`]
    return clusterIP && { metadata: { namespace, name }, spec: { clusterIP } }
  }
  const resolver = createResolver(
    { coredns, 'coredns-custom': custom },
    {
      domain: 'cluster.local',
      source: { hasNamespace: () => true, service, slices: () => [], servicesAt: () => [], slicesAt: () => [] },
      sockets: { forward: ({ question }, to) => upstream(question, to), resolve: upstream },
      random: createRandom(1),
      isIsolated: true,
      log() {},
    },
    {
      nodes: (key) => nodes.filter((node) => nodeKeys(node).includes(key)),
      ingresses: (host) => ingresses.filter((one) => ingressHosts(one).includes(host)),
    },
    { host: '172.30.0.254', engineHost: async () => '172.30.0.253' },
  )
  const answer = (name, type = 'A') => resolver.answer({ question: { name, type }, protocol: 'udp', bytes: new Uint8Array() })
  const texts = (type) =>
    resolver.notices.filter((one) => one.type === type).map(({ origin, message }) => `${origin.key}:${origin.line}: ${message}`)
  /** The records' values, or else the response code. */
  const ask = async (name, type?) => {
    const { code, answers } = await answer(name, type)
    return answers.map(({ data }) => data.address ?? data.target ?? data.text).join(' ') || code
  }
  return { answer, ask, warnings: texts('Warning'), notes: texts('Normal') }
}

async function expectAnswers(t, { ask }, expected) {
  const found = await Promise.all(Object.keys(expected).map(async (key) => [key, await ask(...key.split(' '))]))
  t.same(Object.fromEntries(found), expected)
}

t.test('the stock configuration', async (t) => {
  const dns = serve(undefined)
  t.same([dns.warnings, dns.notes], [[], []])
  await expectAnswers(t, dns, {
    [web]: '10.96.0.7',
    'example.com': '192.0.2.1',
    'Node-1': '172.30.0.2',
    'node-1 AAAA': 'NOERROR',
    'node-2': 'NXDOMAIN',
    '2.0.30.172.in-addr.arpa PTR': 'node-1',
    'host.troupe.internal': '172.30.0.254',
    'host.docker.internal': '172.30.0.253',
    'host.docker.internal AAAA': 'NOERROR',
  })
})

t.test("an Ingress's host resolves unless it has a real address", async (t) => {
  const hosts = ['a.localhost', 'app.localtest.me', 'example.com', '*.apps.test', 'gone.default.svc.cluster.local']
  const ingresses = [
    ...hosts.map((host) => ingress(host, '127.0.0.1', '172.30.0.252')),
    ingress('pending.test'),
    ingress(undefined, '127.254.0.1'),
  ]
  await expectAnswers(t, serve(undefined, undefined, ingresses), {
    'a.localhost': '172.30.0.252',
    'a.localhost AAAA': 'NOERROR',
    'other.localhost': '127.254.0.1',
    'app.localtest.me': '172.30.0.252',
    'x.apps.test': '172.30.0.252',
    'y.x.apps.test': 'NXDOMAIN',
    'example.com': '192.0.2.1',
    'pending.test': 'NXDOMAIN',
    'gone.default.svc.cluster.local': 'NXDOMAIN',
  })
})

t.test('hosts', async (t) => {
  const dns = serve(
    {
      'a.override':
        'hosts {\n 10.0.0.1 One.test alias.test # comment\n fd00::1 one.test\n 10.0.0.9 host.docker.internal\n ttl 7\n fallthrough\n}',
      'b.server': 'corp.test:53, lan.test {\n hosts /etc/coredns/custom/names\n}',
      names: '# comment\n10.0.0.2 db.corp.test outside.test\n10.0.0.3 *.lan.test',
    },
    { Corefile: stock, NodeHosts: '10.0.0.4 registry.local' },
  )
  t.same(dns.warnings, [])
  t.match(await dns.answer('ONE.test'), { answers: [{ name: 'ONE.test', ttl: 7 }] })
  await expectAnswers(t, dns, {
    'alias.test': '10.0.0.1',
    'one.test AAAA': 'fd00::1',
    'alias.test AAAA': 'NOERROR',
    '1.0.0.10.in-addr.arpa PTR': 'one.test alias.test',
    'host.docker.internal': '10.0.0.9',
    'db.corp.test': '10.0.0.2',
    'other.corp.test': 'SERVFAIL',
    'outside.test': 'NXDOMAIN',
    'x.lan.test': '10.0.0.3',
    'registry.local': '10.0.0.4',
    [web]: '10.96.0.7',
  })
})

t.test('rewrite', async (t) => {
  const dns = serve({
    'a.override': String.raw`
      rewrite name sso.test ${web}
      rewrite name exact out.test example.com answer auto
      rewrite name suffix .svc.test .default.svc.cluster.local
      rewrite name substring middle.test default.svc.cluster.local
      rewrite continue name first.test second.test
      rewrite name second.test node-1
      rewrite name node-1 example.com
      rewrite name regex ^(.*)\.long\.test {1}{1}.test
      rewrite stop {
        name regex (.*)\.(.*)\.apps\.test {1}.{2}.svc.cluster.local
        answer name (.*)\.(.*)\.svc\.cluster\.local {1}.{2}.apps.test
      }`,
    'b.server': `main.test {\n rewrite name regex .* ${web}\n forward . 127.0.0.1\n}\nloop.test {\n forward . 10.96.0.10\n}`,
  })
  t.same(dns.warnings, [])
  for (const name of ['SSO.test', 'web.svc.test', 'web.middle.test', 'web.default.apps.test', 'x.main.test'])
    t.match(await dns.answer(name), { answers: [{ name, data: { address: '10.96.0.7' } }] }, name)
  await expectAnswers(t, dns, {
    'out.test': '192.0.2.1',
    'first.test': '172.30.0.2',
    'x.sso.test': 'NXDOMAIN',
    'sso.test AAAA': 'NOERROR',
    [`${'x'.repeat(40)}.long.test`]: 'SERVFAIL',
    'loop.test': 'SERVFAIL',
  })
})

t.test('template', async (t) => {
  const dns = serve({
    'a.override': String.raw`
      template IN A ip.test {
        match ^ip-(?P<a>[0-9]+)-([0-9]+)[.]ip[.]test[.]$
        answer "{{ .Name }} 60 IN A 10.0.{{ .Group.a }}.{{ index .Match 2 }}"
        fallthrough
      }
      template ANY ANY alias.test {
        answer "{{.Name}} IN CNAME ${web}."
      }
      template IN TXT text.test {
        answer "{{ .Name }} 5 TXT \"in {{ .Zone }}\""
      }
      template ANY AAAA {
        rcode NXDOMAIN
        authority "{{ .Zone }} 60 IN SOA ns.test. admin.test. (1 60 60 60 60)"
      }`,
  })
  t.same(dns.warnings, [])
  await expectAnswers(t, dns, {
    'ip-1-2.ip.test': '10.0.1.2',
    'ip-999-2.ip.test': 'SERVFAIL',
    'other.ip.test': 'NXDOMAIN',
    'x.alias.test': `${web} 10.96.0.7`,
    'text.test TXT': 'in text.test.',
    'example.com AAAA': 'NXDOMAIN',
    'example.com': '192.0.2.1',
  })
})

t.test("forward, in kind's Corefile with stub domains", async (t) => {
  const Corefile = `(common) {\n errors\n cache 30\n}
    .:53 {
      import common
      health {\n lameduck 5s\n }
      forward corp.test 10.1.0.1:5353 {\n except public.corp.test\n }
      forward . /etc/resolv.conf {\n max_concurrent 1000\n }
      kubernetes cluster.local other.local in-addr.arpa ip6.arpa {\n pods insecure\n fallthrough in-addr.arpa ip6.arpa\n ttl 30\n }
      loadbalance
    }
    consul:53 10.5.0.0/16 {\n import common\n forward . 10.150.0.1\n }`
  const dns = serve(undefined, { Corefile })
  t.same([dns.warnings, dns.notes.map((note) => note.split(': ')[1])], [[], ['cache', 'health', "forward's max_concurrent", 'cache']])
  t.match(await dns.answer(web), { answers: [{ ttl: 30 }] })
  await expectAnswers(t, dns, {
    'a.corp.test': '10.1.0.1',
    'a.public.corp.test': 'NXDOMAIN',
    'a.service.consul': '10.150.0.1',
    notconsul: 'NXDOMAIN',
    '1.1.5.10.in-addr.arpa': '10.150.0.1',
    'web.default.svc.other.local': '10.96.0.7',
    'host.troupe.internal': '172.30.0.254',
  })
})

t.test('a mistake is reported with its place, and the other names still resolve', async (t) => {
  const override = (text) => [{ 'a.override': text }]
  const server = (text) => [{ 'a.server': text }]
  const corefile = (Corefile) => [undefined, { Corefile }]
  for (const [[custom, coredns], warning] of [
    [override('\nautopath @kubernetes'), /^a.override:2: the plugin "autopath" is not supported/],
    [override('hosts {\n 10.0.0.1 a.test'), /^a.override:1: the block of "hosts" has no closing/],
    [override('hosts {\n 10.0.0.1 a.test\n}'), /needs "fallthrough"/],
    [override('hosts {\n 10.0.0.256 a.test\n fallthrough\n}'), /^a.override:2: hosts: "10.0.0.256 a.test" is not/],
    [override('hosts missing.db a.test'), /no file "missing.db"/],
    [override('template IN A {\n match a.test\n answer "a.test A 10.0.0.1"\n}'), /needs "fallthrough"/],
    [override('template IN A a.test {\n answer "{{ if .Name }}"\n}'), /\{\{ if .Name \}\} is not supported/],
    [override('template IN A a.test {\n answer "{{ .Name }} A 10.0.1"\n}'), /is not a valid A/],
    [override('template IN A a.test {\n answer "a.test'), /a quote is not closed/],
    [override('rewrite type ANY HINFO'), /only "name" rules/],
    [override('rewrite name regex (a b'), /missing closing \)/],
    [override('rewrite name regex (a) {2}'), /has no group \{2\}/],
    [override('import custom/a.override'), /nested more than 5 deep/],
    [override('import custom/a.override\n'.repeat(50)), /more than 50000 lines/],
    [override('forward a.test dns.google'), /not an IP address/],
    ...['127.0.0.1:5353', '127.0.0.53', '[::1]:53', '[::ffff:127.0.0.1]:54', '0.0.0.0', '169.254.0.1'].map((to) => [
      override(`forward a.test ${to}`),
      /cannot reach/,
    ]),
    [server('rewrite name a.test b.test'), /outside a server block/],
    [server('. {\n forward . 10.0.0.1\n}'), /already has a server block/],
    [server('a.test:5353 {\n}'), /only plain DNS on port 53/],
    [server('local {\n forward . 10.0.0.1\n}'), /would hide cluster.local/],
    [[{ 'a.overide': 'log' }], /^a.overide:1: the Corefile does not import/],
    [corefile(''), /no server block for cluster.local .* the stock Corefile is used/],
    [corefile(stock.replace('}', '')), /^Corefile:1: .* no closing/],
    [corefile(stock.replace('insecure', 'verified')), /^Corefile:4: kubernetes: "pods verified" is not supported/],
    [corefile(stock.replace('/etc/resolv.conf', 'tls://192.0.2.9')), /only plain DNS.*\n.*host's resolvers are used/],
  ]) {
    const dns = serve(custom, coredns)
    t.match(dns.warnings.slice(-5).join('\n'), warning)
    await expectAnswers(t, dns, { [web]: '10.96.0.7', 'example.com': '192.0.2.1', 'node-1': '172.30.0.2' })
  }
})

t.test('no text makes the server throw or give a response that cannot be encoded', async (t) => {
  const words = `{ } " # . .. a.test * (x) import x custom/* hosts rewrite name regex (.*) {1} answer template IN ANY A match forward
    kubernetes fallthrough ttl 1 10.0.0.1 rcode constructor "{{.Name}} CNAME a.test" {{.Group.z}}`.split(/\s+/)
  const text = fc
    .array(fc.array(fc.constantFrom(...words), { maxLength: 6 }), { maxLength: 6 })
    .map((lines) => lines.map((line) => line.join(' ')).join('\n'))
  await fc.assert(
    fc.asyncProperty(text, text, async (override, server) => {
      const dns = serve({ 'a.override': override, 'b.server': `a.test {\n${server}\n}` })
      for (const name of ['', 'a.test', web])
        writeResponse({ id: 1, flags: 0, question: { name, type: 'A' } }, await dns.answer(name), 'udp')
    }),
    { seed: 1, numRuns: 300 },
  )
  t.pass()
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cluster, exec, selecting, start, underFault } from './pods.mjs'

export function testFaults() {
  test('netem delays one pod while it duplicates the packets of another', async () => {
    const [first, second] = cluster.nodes.list().map(({ name }) => ({ nodeName: name }))
    const [web] = await Promise.all([
      start(
        'web',
        'echo hello > /tmp/index.html; httpd -f -h /tmp',
        { readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } },
        first,
      ),
      ...['slow', 'twice'].map((name) => start(name, 'sleep 9999', {}, second)),
    ])
    const ping = (name) => exec(name, `ping -c 2 -i 0.2 -W 10 ${web.status.podIP}`)
    const toWeb = { type: 'pod-traffic', target: selecting('web') }
    await underFault('slow', { ...toWeb, delay: { latency: '500ms' } }, async () => {
      assert.match(await underFault('twice', { ...toWeb, duplicate: { duplicate: 100 } }, () => ping('twice')), /DUP!/)
      const replies = await ping('slow')
      assert.ok(Number(/max = ([\d.]+)/.exec(replies)?.[1]) >= 500, replies)
      assert.doesNotMatch(replies, /DUP!/)
      assert.match(await exec('slow', 'ip link show eth0'), /qdisc htb/, 'the packet relay is not used')
    })
    assert.match(await exec('slow', 'ip link show eth0'), /qdisc noqueue/)
  })

  test('a pod reaches a Service on another node', async () => {
    await cluster.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    })
    const { spec } = await cluster.client.get('service/web')
    assert.match(await exec('slow', `for try in $(seq 20); do timeout 3 wget -qO- ${spec.clusterIP} && break; sleep 1; done`), /^hello/)
  })

  test('an I/O fault in a memory volume', async () => {
    const volumes = [{ name: 'v', emptyDir: { medium: 'Memory' } }]
    await start('disk', 'sleep 9999', { volumeMounts: [{ name: 'v', mountPath: '/v' }] }, { volumes })
    const write = () => exec('disk', 'echo text > /v/file && stat -c %a /v')
    assert.match(await underFault('disk', { type: 'pod-io-error', volumePath: '/v' }, write), /Input\/output error|I\/O error/)
    assert.equal(await write(), '1777')
  })

  test('a clock fault', async () => {
    const hoursAhead = async () => Math.abs(Math.round((Number(await exec('disk', 'date +%s')) - Date.now() / 1000) / 3600))
    assert.equal(await underFault('disk', { type: 'pod-clock-skew', timeOffset: '48h' }, hoursAhead), 48)
    assert.equal(await hoursAhead(), 0)
  })
}

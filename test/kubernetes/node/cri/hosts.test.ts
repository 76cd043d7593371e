/** The multi-host tests prove nothing unless the fixture's faults are real. */
import { existsSync } from 'node:fs'
import t from 'tap'
import { until } from '../../../support/cluster.js'
import { busyboxImage, missingContainerd, startContainerd } from '../../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../../support/hosts.js'
import { processes } from '../../../support/troupe.js'

await enterHostNetwork(missingContainerd)
const [a, b] = await Promise.all([startHost('a'), startHost('b')])
t.teardown(() => Promise.all([a.kill(), b.kill()]))
const reaches = async (from, address, seconds = 20) => (await from.run(`busybox ping -c1 -W${seconds} ${address}`)).code === 0

t.test('a partition cuts a host off until it is healed', async (t) => {
  t.ok(await reaches(a, b.address))
  a.partition()
  t.same(await Promise.all([reaches(a, b.address, 1), reaches(b, a.address, 1), reaches(a, bridgeAddress)]), [false, false, true])
  a.partition({ fromTest: true })
  t.notOk(await reaches(a, bridgeAddress, 1))
  a.heal()
  t.ok(await reaches(a, b.address))
})

t.test('a killed host loses its containers and keeps its disk', async (t) => {
  const containerd = await startContainerd(a)
  const sleeps = () => processes().some(({ command }) => command === 'sleep 777')
  await containerd.ctr(['run', '--detach', '--null-io', busyboxImage, 'sleeper', 'sleep', '777'])
  await a.ok('touch /run/lost /etc/kept /var/lib/kept')
  t.ok(await until('the container runs its command', sleeps))
  await a.kill()
  t.notOk(sleeps())
  await a.boot()
  const files = ['/run/lost', '/etc/kept', '/var/lib/kept']
  t.same(
    files.filter((file) => existsSync(a.path(file))),
    ['/etc/kept', '/var/lib/kept'],
  )
  t.same(
    files.filter((file) => existsSync(file) || existsSync(b.path(file))),
    [],
  )
  t.ok(await reaches(b, a.address))
})

/** The cloud and ingress add-ons with real pods, on each kind of host. The cases are in traffic-cases.ts. */
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { imageArchive, missingForImages } from '../../support/images.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 600_000
t.setTimeout(timeout)
const skip = missingForOci() || missingForImages([]) || (!findTool('curl') && 'curl is missing: apt-get install curl')
const loopbackUp = 'ip link set lo up;'

for (const [name, identity, RUNTIME, PREFIX = '8'] of [
  ['oci as root', 'root', 'oci'],
  ['rootless oci', 'single-uid', 'oci'],
  ['process without root', 'single-uid', 'process'],
  ['one loopback address', 'single-uid', 'process', '32'],
])
  t.test(name, { skip, timeout }, async (t) => {
    const ARCHIVE = RUNTIME === 'oci' ? await imageArchive('node') : ''
    const { args, remove } = isolated(identity, new URL('./traffic-cases.js', import.meta.url), { RUNTIME, PREFIX, ARCHIVE })
    t.teardown(remove)
    const setUp = `${loopbackUp} ip addr del 127.0.0.1/8 dev lo; ip addr add 127.0.0.1/${PREFIX} dev lo;`
    await t.spawn(
      'unshare',
      args.map((arg) => arg.replace(loopbackUp, setUp)),
      { timeout },
      'cases',
    )
  })

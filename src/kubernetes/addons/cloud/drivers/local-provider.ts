/** The local cloud. Its state is in the add-on's directory; see ../README.md. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, readFile, readlink, rm, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { removeTree } from '../../../../base/machine/user-namespace.js'
import type { Context } from '../../../../kernel/context.js'
import { cloudDiskDriver } from '../../../api/volumes/attachment.js'
import type { CloudConfig } from '../config.js'
import { LocalLoadBalancers, type ProbePort } from '../local-load-balancers.js'
import { type CloudInstance, instancesFile, localProviderPrefix } from '../protocol.js'
import type { CloudProvider, Disks, Instances, Route, Routes } from '../provider.js'

export function createLocalProvider({ directory, hasTraffic, spansHosts }: CloudConfig, { random, signal }: Context): CloudProvider {
  const instances = localInstances(join(directory, instancesFile), signal)
  const probe: ProbePort = async (...address) => {
    if (spansHosts) throw new Error('the local cloud has no load balancers for nodes on other hosts. Use the NodePort, or install MetalLB')
    return hasTraffic ? probePort(...address) : undefined
  }
  return {
    instances,
    routes: localRoutes(join(directory, 'routes'), instances),
    disks: localDisks(directory, instances),
    loadBalancers: new LocalLoadBalancers(probe, random),
  }
}

const probePort: ProbePort = async (protocol, ip, port) => {
  const socket = protocol === 'UDP' ? createSocket('udp4').bind(port, ip) : createServer((client) => client.destroy()).listen(port, ip)
  try {
    await once(socket, 'listening')
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code
  } finally {
    socket.close()
  }
}

function localInstances(file: string, signal: AbortSignal): Instances {
  let parsed = { text: '', instances: [] as CloudInstance[] }
  return {
    owns: (providerID = '') => providerID.startsWith(localProviderPrefix),
    async get(name) {
      // A new cluster writes the file at the end of its start.
      while (!existsSync(file)) await delay(10, undefined, { signal })
      const text = await readFile(file, 'utf8')
      if (text !== parsed.text) parsed = { text, instances: JSON.parse(text) }
      return parsed.instances.find((instance) => instance.name === name)
    },
  }
}

async function requireInstance(instances: Instances, name: string): Promise<CloudInstance> {
  const instance = await instances.get(name)
  if (!instance) throw new Error(`the local cloud has no instance "${name}"`)
  return instance
}

/** The runtime already connects each instance's pod range, so a route is only checked against that range and recorded. */
function localRoutes(directory: string, instances: Instances): Routes {
  const fileOf = ({ instance, cidr }: Route) => join(directory, `${instance}@${cidr.replace('/', '@')}`)
  return {
    async list() {
      await mkdir(directory, { recursive: true, mode: 0o750 })
      const entries = (await readdir(directory)).map((name) => name.split('@'))
      return entries.map(([instance = '', ...cidr]) => ({ instance, cidr: cidr.join('/') }))
    },
    async create(route) {
      const { podCidr } = await requireInstance(instances, route.instance)
      if (podCidr !== route.cidr) throw new Error(`the pods of this instance are in ${podCidr}`)
      await writeFile(fileOf(route), '')
    },
    delete: (route) => rm(fileOf(route), { force: true }),
  }
}

/** Users can write any volumeHandle into a PersistentVolume, and it becomes part of a path. */
const isDiskName = (name: string): boolean => /^\w[\w.-]{0,127}$/.test(name)

function localDisks(directory: string, instances: Instances): Disks {
  const pathOf = (disk: string) => join(directory, 'disks', disk)
  const linkOf = (disk: string, instance: string) => join(directory, 'attachments', instance, disk)
  return {
    driver: cloudDiskDriver,
    async create(disk) {
      if (!isDiskName(disk)) throw new Error(`${JSON.stringify(disk)} is no valid name for a disk`)
      // Containers of any user may write to it. Its parent keeps the machine's other users out.
      await mkdir(pathOf(disk), { recursive: true, mode: 0o750 })
      await chmod(pathOf(disk), 0o777)
    },
    async delete(disk) {
      if (isDiskName(disk)) await removeTree(pathOf(disk))
    },
    async attach(disk, instance) {
      if (!isDiskName(disk) || !existsSync(pathOf(disk))) throw new Error(`the local cloud has no disk ${JSON.stringify(disk)}`)
      await requireInstance(instances, instance)
      const link = linkOf(disk, instance)
      if ((await readlink(link).catch(() => '')) === pathOf(disk)) return link
      await mkdir(dirname(link), { recursive: true, mode: 0o750 })
      await rm(link, { force: true })
      await symlink(pathOf(disk), link, 'junction')
      return link
    },
    async detach(disk, instance) {
      if (isDiskName(disk)) await rm(linkOf(disk, instance), { force: true })
    },
  }
}

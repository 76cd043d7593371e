/**
 * Builds a replacement for each image that an application names. It contains the program of stand-in.go, which imitates the commands, ports
 * and probe paths of the unchanged application. So a changed manifest runs the same program, and other image names cannot be pulled.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import { parseReference } from '../../../src/kubernetes/images/reference.js'
import { type BuiltImage, buildImage, type Entry, ociArchiveOf } from '../../support/image-builder.js'
import { isBatch, isWorkload, type Manifest, probesOf, selects, templateOf } from './applications.js'

export const standIn = '/stand-in'

/** One way to run an image. See stand-in.go. */
interface Role {
  readonly name: string
  readonly kind: 'server' | 'task' | 'probe'
  readonly argv: readonly string[]
  readonly ports: number[]
  readonly paths: string[]
  readonly mounts: string[]
}

/** The declared and probed ports. The pod's first container also gets the ports to which Services lead, if no container declares them. */
function portsOf(container: Manifest, workload: Manifest, objects: readonly Manifest[]): number[] {
  const own = (one: Manifest) => [
    ...(one.ports ?? []).map(({ containerPort }) => containerPort),
    ...probesOf(one).map((probe) => (probe.httpGet ?? probe.tcpSocket)?.port),
  ]
  const { containers } = (templateOf(workload) as Manifest).spec
  const targets = objects
    .filter((service) => container === containers[0] && selects(service, workload))
    .flatMap(({ spec }) => spec.ports.map(({ port, targetPort }) => targetPort ?? port))
    .filter((port) => !containers.flatMap(own).includes(port))
  return [...own(container), ...targets].filter(Number.isInteger)
}

function rolesOf(container: Manifest, workload: Manifest, objects: readonly Manifest[]): Role[] {
  const { containers, volumes = [] } = (templateOf(workload) as Manifest).spec
  const isConfiguration = ({ name }) => volumes.some((one) => one.name === name && (one.configMap || one.secret || one.projected))
  const main: Role = {
    name: `${workload.metadata.name}/${container.name}`,
    kind: containers.includes(container) && !isBatch(workload) ? 'server' : 'task',
    argv: [...(container.command ?? [standIn]), ...(container.args ?? [])],
    ports: portsOf(container, workload, objects),
    paths: probesOf(container).flatMap(({ httpGet }) => (httpGet ? new URL(httpGet.path ?? '/', 'http://pod').pathname : [])),
    mounts: (container.volumeMounts ?? []).filter(isConfiguration).map(({ mountPath }) => mountPath),
  }
  const commands = [...probesOf(container), ...Object.values<Manifest>(container.lifecycle ?? {})].filter(({ exec }) => exec)
  return [main, ...commands.map(({ exec }): Role => ({ ...main, kind: 'probe', argv: exec.command }))]
}

/** The program cannot tell apart roles with the same command line, so it gets the ports, paths and mounts of them all. */
function merged(roles: readonly Role[]): Role[] {
  const keyOf = ({ kind, argv }: Role) => JSON.stringify([kind, argv])
  return [...new Set(roles.map(keyOf))].map((key) => {
    const same = roles.filter((role) => keyOf(role) === key)
    const all = <T>(list: (role: Role) => T[]) => [...new Set(same.flatMap(list))]
    return { ...(same[0] as Role), ports: all((one) => one.ports), paths: all((one) => one.paths), mounts: all((one) => one.mounts) }
  })
}

function imageOf(program: Buffer, roles: readonly Role[], isRoot: boolean): Promise<BuiltImage> {
  const commands = roles.map(({ argv: [name = standIn] }) => posix.resolve(name.includes('/') ? '/' : '/bin', name))
  const links = [...new Set(commands)]
    .filter((path) => path !== standIn)
    .map((path): Entry => ({ name: path.slice(1), type: 'symlink', linkname: standIn }))
  const layers = [
    [{ name: standIn.slice(1), content: program, mode: 0o755 }],
    [{ name: 'roles.json', content: JSON.stringify(roles) }, ...links],
  ]
  return buildImage(layers, { config: { Entrypoint: [standIn], Env: ['PATH=/bin'], User: isRoot ? '0' : '1000' } })
}

/** Pushes the application's images, and also imports them, for `imagePullPolicy: Never`. */
export async function provideImages(
  objects: readonly Manifest[],
  programFile: string,
  push: (name: string, image: BuiltImage) => Promise<void>,
): Promise<void> {
  const uses = objects.filter(isWorkload).flatMap((workload) => {
    const { initContainers = [], containers, securityContext } = (templateOf(workload) as Manifest).spec
    return [...containers, ...initContainers].map((container) => ({
      name: container.image as string,
      roles: rolesOf(container, workload, objects),
      isRoot: !{ ...securityContext, ...container.securityContext }.runAsNonRoot,
    }))
  })
  for (const name of new Set(uses.map((use) => use.name))) {
    const own = uses.filter((use) => use.name === name)
    const isRoot = own.every((use) => use.isRoot)
    const image = await imageOf(readFileSync(programFile), merged(own.flatMap((use) => use.roles)), isRoot)
    const { registry, repository, tag = 'latest' } = parseReference(name)
    await push(`${repository}:${tag}`, image)
    const archive = join(tmpdir(), 'stand-in.tar')
    writeFileSync(archive, await ociArchiveOf(image, [`${registry}/${repository}:${tag}`]))
    await openImageStore().import(archive)
  }
}

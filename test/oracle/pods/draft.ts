/** A pod under construction. Its containers obey files in a hostPath directory, so that a step can end them or fail their probes. */

import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { busyboxImage } from '../../support/containerd.js'

/** In the order of the manifest, which is not alphabetical. */
export const roles = { setup: 'init', proxy: 'sidecar', migrate: 'init', logger: 'sidecar', web: 'main', api: 'main' } as const
export type Name = keyof typeof roles
export type ProbeKind = 'startup' | 'liveness' | 'readiness'

export const names = Object.keys(roles) as Name[]
export const portOf = (name: Name): number => 8080 + names.indexOf(name)

/** Serves its directory over HTTP, and runs what is written to the pipe `commands`. `onTerm` is the handler of SIGTERM. */
export function obedient(name: Name, onTerm = 'exit 0'): string[] {
  const script = `trap '${onTerm}' TERM; httpd -p ${portOf(name)} -h /control/${name}; sh /control/${name}/commands & wait $!; exit $?`
  return ['sh', '-c', script]
}

export class Draft {
  readonly spec: Loose = { terminationGracePeriodSeconds: 4, volumes: [] }
  /** The probes that fail, as `CONTAINER/KIND`. A probe that reads a file of that name can recover. */
  readonly failing = new Set<string>()
  /** Whether a container can end by itself so soon that the pod may or may not be reported as ready. */
  isShortLived = false
  /** The containers that exit, or are killed, as soon as they start. */
  readonly instant = new Set<Name>()
  readonly #containers = new Map<Name, Loose>()

  /** Adds the container if the pod does not have it yet. */
  container(name: Name): Loose {
    if (!this.#containers.has(name))
      this.#containers.set(name, {
        name,
        image: busyboxImage,
        command: roles[name] === 'init' ? ['true'] : obedient(name),
        ...(roles[name] === 'sidecar' ? { restartPolicy: 'Always' } : {}),
        ports: [{ name, containerPort: portOf(name) }],
        volumeMounts: [{ name: 'control', mountPath: '/control' }],
      })
    return this.#containers.get(name)
  }

  /** Whether the pod can finish before the first probes of its sidecars. */
  get canEndAtOnce(): boolean {
    return this.instant.size > 0 && (this.spec.restartPolicy ?? 'Always') !== 'Always'
  }

  has(name: Name): boolean {
    return this.#containers.has(name)
  }

  mount(name: Name, source: object, options: object = {}): void {
    const volume = `volume-${this.spec.volumes.length}`
    this.spec.volumes.push({ name: volume, ...source })
    this.container(name).volumeMounts.push({ name: volume, mountPath: `/${volume}`, ...options })
  }

  /** The finalizer keeps the last status of the deleted pod. */
  manifest(namespace: string, nodeName: string, directory: string): object {
    this.container('web')
    // The hook would race with the exit.
    for (const { command, lifecycle } of this.#containers.values()) if (!command.join().includes('httpd')) delete lifecycle?.postStart
    // A sleep may not be longer than the grace period.
    for (const { lifecycle = {} } of this.#containers.values())
      for (const when of Object.keys(lifecycle))
        if (lifecycle[when].sleep && this.spec.terminationGracePeriodSeconds === 0) lifecycle[when] = { sleep: { seconds: 0 } }
    const containers = (isMain: boolean) =>
      names.filter((name) => this.has(name) && (roles[name] === 'main') === isMain).map((name) => this.container(name))
    const volumes = [{ name: 'control', hostPath: { path: directory } }, ...this.spec.volumes]
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'app', namespace, finalizers: ['example.com/keep'] },
      spec: { ...this.spec, nodeName, volumes, initContainers: containers(false), containers: containers(true) },
    }
  }
}

/** The machine as Node.status describes it. */
import { existsSync, readFileSync, statfsSync } from 'node:fs'
import { arch, availableParallelism, platform, release, totalmem } from 'node:os'
import { availableMemory } from '../../../../base/machine/available-memory.js'
import { isInUserNamespace } from '../../../../base/machine/in-user-namespace.js'

/** The fields of RuntimeInfo that do not depend on the runtime. `directory` is on the file system that holds containers. */
export function describeMachine(directory: string) {
  const read = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '')
  const disk = statfsSync(directory)
  return {
    // Kubernetes knows only linux and windows, and on macOS host programs stand in for Linux images. osImage names the real system.
    operatingSystem: 'linux',
    architecture: ({ x64: 'amd64', ia32: '386' } as Record<string, string>)[arch()] ?? arch(),
    kernelVersion: release(),
    isInUserNamespace: isInUserNamespace(),
    cpus: availableParallelism(),
    memoryBytes: totalmem(),
    ephemeralBytes: disk.blocks * disk.bsize,
    availableMemoryBytes: availableMemory(),
    availableEphemeralBytes: disk.bavail * disk.bsize,
    osImage: /^PRETTY_NAME="?([^"\n]*)/m.exec(read('/etc/os-release'))?.[1] ?? platform(),
    machineId: read('/etc/machine-id'),
    bootId: read('/proc/sys/kernel/random/boot_id'),
  }
}

/**
 * Process 1 of the runtime's PID namespace. Privileged pods commonly run `nsenter --target 1`, or read /proc/1/root, to configure their node.
 * So it has namespaces of its own and an empty root, and such a pod changes nothing on the user's machine.
 */
import { execFileSync } from 'node:child_process'

/** No program can run after pivot_root(8), so the old root cannot be unmounted. It goes into a directory that a mount already covers. */
const pivotToEmptyRoot = `mount -n -t tmpfs -o mode=755,size=4k tmpfs "$0"
mkdir -p "$0/covered/old"
cd "$0/covered"
mount -n -t tmpfs -o ro tmpfs "$0/covered"
mount -n -o remount,bind,ro "$0"
exec pivot_root "$0" old`

/** The server calls it before it starts any pod. `mountPoint` is an existing directory, which changes only for process 1. */
export function emptyInitRoot(mountPoint: string): void {
  execFileSync('nsenter', ['--mount=/proc/1/ns/mnt', 'sh', '-ec', pivotToEmptyRoot, mountPoint], { stdio: 'pipe' })
}

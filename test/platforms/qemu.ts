/** Boots a stock Debian 13 under QEMU, without KVM or a network, runs one job in it and powers it off. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findTool } from '../../src/base/machine/host-tools.js'
import { cached, debianMirror } from './cache.js'

export const noQemu =
  ((process.platform !== 'linux' || process.arch !== 'x64' || process.getuid() !== 0) && 'the guest needs root on Debian for x86-64') ||
  (!['qemu-system-x86_64', 'mmdebstrap', 'mke2fs'].every(findTool) &&
    'QEMU or its tools are missing: apt-get install qemu-system-x86 mmdebstrap debian-archive-keyring e2fsprogs')

const exec = promisify(execFile)

const packages = [
  'linux-image-amd64,systemd-sysv,udev,dbus,dbus-user-session,libpam-systemd,login,apparmor',
  'crun,runc,uidmap,iproute2,nftables,conntrack,slirp4netns,libatomic1,busybox-static,docker.io,docker-cli,iptables',
].join()

/** Docker's socket starts it on demand. */
const setUp = `useradd --create-home dev
echo guest > /etc/hostname
echo '127.0.0.1 localhost guest' > /etc/hosts
: > /etc/resolv.conf
printf '/dev/vda / ext4 defaults 0 0\\n/dev/vdb /job ext4 defaults 0 0\\n' > /etc/fstab
cat > /etc/systemd/system/job.service <<'UNIT'
[Unit]
Requires=multi-user.target
After=multi-user.target
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
OOMPolicy=continue
ExecStart=sh -c '{ sh -e /job/run; echo "# exit code $$?"; } 2>&1 | sed -u "/^# exit code/q" > /dev/ttyS1'
UNIT
systemctl disable docker.service containerd.service`

/** With random addresses, QEMU would translate a program's code again for each process. */
const forEmulation = 'norandmaps mitigations=off tsc=reliable nowatchdog'

const createDisk = (files: string, disk: string, size: string) => exec(findTool('mke2fs'), ['-q', '-t', 'ext4', '-d', files, disk, size])

async function installDebian(dir: string): Promise<void> {
  const root = join(dir, 'root')
  await exec('unshare', ['--mount', 'mmdebstrap', '--variant=important', `--include=${packages}`, 'trixie', root, debianMirror()])
  await exec(findTool('chroot'), [root, 'sh', '-ec', setUp])
  for (const name of ['vmlinuz', 'initrd.img']) copyFileSync(join(root, name), join(dir, name))
  await createDisk(root, join(dir, 'disk'), '8G')
  rmSync(root, { recursive: true })
}

export interface GuestRun {
  /** What the job printed, and then `# exit code N`. */
  readonly output: string
  /** The kernel's messages, and QEMU's error if it failed. */
  readonly log: string
}

/** The guest has a copy of the folder `job` at /job, and runs the script /job/run as root. Temporary files go beside the folder. */
export async function runInGuest(job: string, signal: AbortSignal): Promise<GuestRun> {
  const system = await cached(
    `debian-trixie-${createHash('sha256').update(packages).update(setUp).digest('hex').slice(0, 12)}`,
    installDebian,
  )
  const [disk, log, output] = ['disk', 'log', 'output'].map((suffix) => `${job}.${suffix}`)
  for (const file of [log, output]) writeFileSync(file, '')
  await createDisk(job, disk, '2G')
  const drive = (file: string) => ['-drive', `file=${file.replaceAll(',', ',,')},format=raw,if=virtio,snapshot=on`]
  const args = [
    // With -icount the guest's clock counts instructions, so slow emulation causes no timeouts in it.
    ...'-accel tcg,tb-size=512 -cpu Nehalem -icount shift=0,sleep=on -m 3072'.split(' '),
    ...'-nodefaults -no-reboot -nic none -display none -device virtio-rng-pci'.split(' '),
    ...['-kernel', join(system, 'vmlinuz'), '-initrd', join(system, 'initrd.img')],
    ...['-append', `root=/dev/vda rw console=ttyS0 panic=-1 quiet systemd.unit=job.service ${forEmulation}`],
    ...[...drive(join(system, 'disk')), ...drive(disk), '-serial', `file:${log}`, '-serial', `file:${output}`],
  ]
  const failure = await exec('setpriv', ['--pdeathsig=KILL', 'qemu-system-x86_64', ...args], { signal }).then(() => '', String)
  const read = (file: string) => readFileSync(file, 'utf8').replaceAll('\r', '')
  return { output: read(output), log: read(log) + failure }
}

/** Seccomp profiles in the OCI runtime specification's format. */
import { readFileSync, statSync } from 'node:fs'
import { constants } from 'node:os'
import { CodedError, messageOf } from '../../../../../base/errors.js'
import type { ContainerSecurity } from '../../runtime.js'

/** System calls that every container may make. Engines skip the names that their architecture lacks. */
const ordinary = `accept accept4 access adjtimex alarm arch_prctl bind brk cachestat capget capset chdir chmod chown clock_adjtime
  clock_getres clock_gettime clock_nanosleep close close_range connect copy_file_range creat dup dup2 dup3
  epoll_create epoll_create1 epoll_ctl epoll_pwait epoll_pwait2 epoll_wait eventfd eventfd2 execve execveat exit
  exit_group faccessat faccessat2 fadvise64 fallocate fanotify_mark fchdir fchmod fchmodat fchmodat2 fchown fchownat
  fcntl fdatasync fgetxattr flistxattr flock fork fremovexattr fsetxattr fstat fstatfs fsync ftruncate futex
  futex_requeue futex_wait futex_waitv futex_wake futimesat get_robust_list get_thread_area getcpu getcwd getdents
  getdents64 getegid geteuid getgid getgroups getitimer getpeername getpgid getpgrp getpid getppid getpriority
  getrandom getresgid getresuid getrlimit getrusage getsid getsockname getsockopt gettid gettimeofday getuid getxattr
  getxattrat inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel io_destroy io_getevents
  io_pgetevents io_setup io_submit ioctl ioprio_get ioprio_set kill landlock_add_rule landlock_create_ruleset
  landlock_restrict_self lchown lgetxattr link linkat listen listmount listxattr listxattrat llistxattr lremovexattr
  lseek lsetxattr lsm_get_self_attr lsm_list_modules lsm_set_self_attr lstat
  madvise map_shadow_stack membarrier memfd_create memfd_secret mincore mkdir mkdirat mknod
  mknodat mlock mlock2 mlockall mmap modify_ldt mprotect mq_getsetattr mq_notify mq_open mq_timedreceive mq_timedsend
  mq_unlink mremap mseal msgctl msgget msgrcv msgsnd msync munlock munlockall munmap name_to_handle_at nanosleep
  newfstatat open openat openat2 pause pidfd_open pidfd_send_signal pipe pipe2 pkey_alloc pkey_free pkey_mprotect
  poll ppoll prctl pread64 preadv preadv2 prlimit64 process_mrelease process_vm_readv process_vm_writev pselect6
  ptrace pwrite64 pwritev pwritev2 read readahead readlink readlinkat readv recvfrom recvmmsg recvmsg
  remap_file_pages removexattr removexattrat rename renameat renameat2 restart_syscall rmdir rseq rt_sigaction
  rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait rt_tgsigqueueinfo
  sched_get_priority_max sched_get_priority_min sched_getaffinity sched_getattr sched_getparam sched_getscheduler
  sched_rr_get_interval sched_setaffinity sched_setattr sched_setparam sched_setscheduler sched_yield seccomp select
  semctl semget semop semtimedop sendfile sendmmsg sendmsg sendto set_robust_list set_thread_area set_tid_address
  setfsgid setfsuid setgid setgroups setitimer setpgid setpriority setregid setresgid setresuid setreuid setrlimit
  setsid setsockopt setuid setxattr setxattrat shmat shmctl shmdt shmget shutdown sigaltstack signalfd signalfd4
  socketpair splice stat statfs statmount statx symlink symlinkat sync sync_file_range syncfs sysinfo tee tgkill time
  timer_create timer_delete timer_getoverrun timer_gettime timer_settime timerfd_create timerfd_gettime
  timerfd_settime times tkill truncate umask uname unlink unlinkat uretprobe utime utimensat utimes vfork vmsplice
  wait4 waitid write writev`

/** The variants of those calls that only 32-bit x86 and Arm programs make. */
const thirtyTwoBit = `_llseek _newselect arm_fadvise64_64 arm_sync_file_range breakpoint cacheflush chown32 clock_adjtime64
  clock_getres_time64 clock_gettime64 clock_nanosleep_time64 fadvise64_64 fchown32 fcntl64 fstat64 fstatat64 fstatfs64 ftruncate64
  futex_time64 getegid32 geteuid32 getgid32 getgroups32 getresgid32 getresuid32 getuid32 io_pgetevents_time64 ipc lchown32 lstat64 mmap2
  mq_timedreceive_time64 mq_timedsend_time64 ppoll_time64 pselect6_time64 recv recvmmsg_time64 rt_sigtimedwait_time64
  sched_rr_get_interval_time64 semtimedop_time64 send sendfile64 set_tls setfsgid32 setfsuid32 setgid32 setgroups32 setregid32
  setresgid32 setresuid32 setreuid32 setuid32 sigprocmask sigreturn socketcall stat64 statfs64 sync_file_range2 timer_gettime64
  timer_settime64 timerfd_gettime64 timerfd_settime64 truncate64 ugetrlimit utimensat_time64 waitpid`

/** A filter kills a program of an architecture that it does not list. */
const architectures = (process.arch === 'arm64' ? ['AARCH64', 'ARM'] : ['X86_64', 'X86', 'X32']).map((name) => `SCMP_ARCH_${name}`)

/** Allowed only with the capability. */
const privileged: Readonly<Record<string, string>> = {
  CAP_SYS_ADMIN: `bpf fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie mount mount_setattr move_mount open_tree
  perf_event_open quotactl quotactl_fd setdomainname sethostname setns syslog umount umount2 unshare`,
  CAP_BPF: 'bpf',
  CAP_DAC_READ_SEARCH: 'open_by_handle_at',
  CAP_PERFMON: 'perf_event_open',
  CAP_SYSLOG: 'syslog',
  CAP_SYS_BOOT: 'reboot',
  CAP_SYS_CHROOT: 'chroot',
  CAP_SYS_MODULE: 'delete_module finit_module init_module',
  CAP_SYS_NICE: 'get_mempolicy mbind set_mempolicy set_mempolicy_home_node',
  CAP_SYS_PACCT: 'acct',
  CAP_SYS_PTRACE: 'kcmp pidfd_getfd process_madvise',
  CAP_SYS_RAWIO: 'ioperm iopl',
  CAP_SYS_TIME: 'clock_settime clock_settime64 settimeofday stime',
  CAP_SYS_TTY_CONFIG: 'vhangup',
}

/** Never allowed: they are not namespaced, are obsolete, or expose a large part of the kernel. */
const forbidden = `add_key io_uring_enter io_uring_register io_uring_setup kexec_file_load kexec_load keyctl migrate_pages move_pages
  pivot_root request_key swapoff swapon sysfs uselib userfaultfd ustat`

/** CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID and NEWNET. */
const namespaceFlags = [17, 25, 26, 27, 28, 29, 30].map((bit) => 2 ** bit)
/** PER_LINUX and PER_LINUX32, each also with UNAME26, and the query. */
const personalities = [0, 8, 0x2_0000, 0x2_0008, 0xffff_ffff]
/** Socket families that are denied: the kernel's cryptography (AF_ALG), and the link to a hypervisor (AF_VSOCK). */
const algFamily = 38
const vsockFamily = 40
const maxProfileBytes = 2 ** 20

const words = (...lists: string[]): string[] => [...new Set(lists.join(' ').match(/\w+/g))]
const allow = (names: string[], ...args: object[]) => ({ names, action: 'SCMP_ACT_ALLOW', args })
const deny = (names: string[], ...args: object[]) => ({ names, action: 'SCMP_ACT_ERRNO', errnoRet: constants.errno.EPERM, args })
const compared = (op: 'LT' | 'EQ' | 'GT', value: number) => ({ index: 0, op: `SCMP_CMP_${op}`, value })
const masked = (mask: number, result: number) => ({ index: 0, op: 'SCMP_CMP_MASKED_EQ', value: mask, valueTwo: result })

/** An allow list. Unlisted calls fail with ENOSYS, so that a C library falls back from clone3, whose flags a filter cannot see, to clone. */
function defaultProfile(capabilities: readonly string[]): object {
  const granted = words(...capabilities.map((name) => privileged[name] ?? ''))
  const anyNamespace = namespaceFlags.reduce((all, flag) => all | flag)
  const cloning = capabilities.includes('CAP_SYS_ADMIN')
    ? [allow(['clone', 'clone3'])]
    : [allow(['clone'], masked(anyNamespace, 0)), ...namespaceFlags.map((flag) => deny(['clone'], masked(flag, flag)))]
  return {
    defaultAction: 'SCMP_ACT_ERRNO',
    defaultErrnoRet: constants.errno.ENOSYS,
    architectures,
    syscalls: [
      allow([...words(ordinary, thirtyTwoBit), ...granted]),
      deny(words(forbidden, ...Object.values(privileged)).filter((name) => !granted.includes(name))),
      // libseccomp cannot combine two tests of one argument, so the rules name disjoint ranges.
      ...[compared('LT', algFamily), compared('EQ', algFamily + 1), compared('GT', vsockFamily)].map((test) => allow(['socket'], test)),
      ...[algFamily, vsockFamily].map((family) => deny(['socket'], compared('EQ', family))),
      ...personalities.map((value) => allow(['personality'], compared('EQ', value))),
      ...cloning,
    ],
  }
}

function readProfile(path: string): object {
  try {
    const stats = statSync(path)
    if (!stats.isFile() || stats.size > maxProfileBytes) throw new Error('it must be a regular file of at most 1 MiB')
    const profile = JSON.parse(readFileSync(path, 'utf8')) as { defaultAction?: unknown } | null
    if (typeof profile?.defaultAction !== 'string') throw new Error('it has no defaultAction')
    return profile
  } catch (error) {
    throw new CodedError('CreateContainer', `cannot load seccomp profile "${path}": ${messageOf(error)}`)
  }
}

/** Whether a system call that the profile does not list ends the process. */
export function killsOnUnknownCall(security: ContainerSecurity): boolean {
  const { defaultAction = '' } = (seccompProfile(security, []) ?? {}) as { defaultAction?: string }
  return /KILL|TRAP/.test(defaultAction)
}

/** Undefined means unconfined, which privileged containers always are. */
export function seccompProfile(security: ContainerSecurity, capabilities: readonly string[]): object | undefined {
  const { seccomp } = security
  if (security.privileged || !seccomp || seccomp.type === 'Unconfined') return undefined
  return seccomp.type === 'Localhost' ? readProfile(seccomp.localhostRef) : defaultProfile(capabilities)
}

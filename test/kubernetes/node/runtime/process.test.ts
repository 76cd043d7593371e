/**
 * Tests the process runtime with real processes, at each isolation level that this machine supports: exit codes, signals, grace periods,
 * logs, exec and volumes. It also checks that no process is left behind when the server or the cluster dies.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { createNameSockets } from '../../../../src/kubernetes/node/dns/drivers/sockets.js'
import { connectRuntime } from '../../../../src/kubernetes/node/runtime/drivers/client.js'
import { startRuntimeServer } from '../../../../src/kubernetes/node/runtime/drivers/process/launch.js'
import { findApplet, probeLevel } from '../../../../src/kubernetes/node/runtime/drivers/process/level.js'
import { findMarked } from '../../../../src/kubernetes/node/runtime/drivers/stragglers.js'
import type { Container, ContainerConfig, Runtime, SandboxConfig } from '../../../../src/kubernetes/node/runtime/runtime.js'
import { until } from '../support/kubelet-harness.js'

const isRoot = process.getuid?.() === 0
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes)

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-rt-'))
  t.teardown(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

const sandboxConfig = (over: Partial<SandboxConfig> = {}): SandboxConfig => ({
  node: 'n1',
  namespace: 'default',
  name: 'p',
  uid: 'uid-1',
  attempt: 0,
  hostname: 'p',
  ip: '127.244.1.5',
  hostNetwork: false,
  labels: {},
  ...over,
})
const containerConfig = (directory: string, over: Partial<ContainerConfig> = {}): ContainerConfig => ({
  name: 'c',
  attempt: 0,
  image: 'busybox',
  command: ['sh', '-c', 'true'],
  args: [],
  env: [{ name: 'POD_IP', value: '127.244.1.5' }],
  mounts: [],
  logPath: join(directory, 'logs', 'c', '0.log'),
  stdin: false,
  stdinOnce: false,
  tty: false,
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
  security: {
    supplementalGroups: [],
    privileged: false,
    readOnlyRootFilesystem: false,
    noNewPrivileges: false,
    addCapabilities: [],
    dropCapabilities: [],
  },
  labels: {},
  ...over,
})

async function containerOf(runtime: Runtime, id: string): Promise<Container | undefined> {
  return (await runtime.list()).containers.find((each) => each.id === id)
}
async function exitOf(runtime: Runtime, id: string) {
  return until(`exit of ${id}`, async () => {
    const state = (await containerOf(runtime, id))?.state
    return state?.type === 'exited' ? state : undefined
  })
}
async function run(runtime: Runtime, sandbox: string, config: ContainerConfig): Promise<string> {
  const id = await runtime.createContainer(sandbox, config)
  await runtime.startContainer(id)
  return id
}
const logLines = (path: string) =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line) => line.replace(/^\S+ /, ''))

const best = probeLevel(scratch()).name
for (const level of best === 'ns' ? (['ns', 'plain'] as const) : (['plain'] as const)) {
  t.test(`containers at level ${level}`, async (t) => {
    const directory = scratch()
    const cluster = `test-${process.pid}-${level}`
    const server = await startRuntimeServer({ socket: join(directory, 's'), directory: join(directory, 'rt'), cluster, level })
    const runtime = connectRuntime({ socket: server.socket, node: 'n1' })
    t.teardown(async () => {
      runtime.close()
      await server.stop()
    })
    t.equal((await runtime.info()).level, level)
    const sandbox = await runtime.runSandbox(sandboxConfig())

    t.test('an exit code is reported with its reason', async (t) => {
      const good = await run(runtime, sandbox, containerConfig(directory))
      t.match(await exitOf(runtime, good), { code: 0, reason: 'Completed' })
      const bad = await run(runtime, sandbox, containerConfig(directory, { command: ['sh', '-c', 'exit 42'] }))
      t.match(await exitOf(runtime, bad), { code: 42, reason: 'Error' })
      const killed = await run(runtime, sandbox, containerConfig(directory, { command: ['sh', '-c', 'kill -9 $$; sleep 1; exit 137'] }))
      t.match(await exitOf(runtime, killed), { code: 137 })
      // Kill the process as the OOM killer would.
      const logPath = join(directory, 'logs', 'shot', '0.log')
      const shot = await run(runtime, sandbox, containerConfig(directory, { command: ['sleep', '604'], logPath }))
      const innermost = await until('it runs', () => findMarked(`${cluster}/${shot}`).sort((a, b) => b - a)[0])
      process.kill(innermost, 'SIGKILL')
      t.match(await exitOf(runtime, shot), { code: 137 })
      t.same(logLines(logPath), [], 'the wrapper processes write nothing to the log')
    })

    t.test('a missing program fails the start with code 128', async (t) => {
      const id = await runtime.createContainer(sandbox, containerConfig(directory, { command: ['no-such-program'] }))
      await t.rejects(runtime.startContainer(id), {
        code: 'StartContainer',
        message: 'exec: "no-such-program": executable file not found in $PATH',
      })
      t.match(await exitOf(runtime, id), { code: 128, reason: 'StartError' })
    })

    t.test('pulling an unknown image fails unless its command exists on the host', async (t) => {
      await t.rejects(runtime.pullImage('example.com/app:1', []), { code: 'ImagePull' })
      await t.rejects(runtime.pullImage('example.com/app:1', ['no-such-program']), { code: 'ImagePull' })
      t.match(await runtime.pullImage('example.com/app:1', ['sh']), { id: 'example.com/app:1' })
      t.match(await runtime.pullImage('nginx', []), { id: 'docker.io/library/nginx:latest' })
    })

    t.test('the log records stdout, stderr and a last line without a newline', async (t) => {
      const logPath = join(directory, 'logs', 'log', '0.log')
      const id = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sh', '-c', 'echo out; echo err >&2; printf tail'], logPath }),
      )
      await exitOf(runtime, id)
      t.same(logLines(logPath).sort(), ['stderr F err', 'stdout F out', 'stdout P tail'])
      t.match(readFileSync(logPath, 'utf8'), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z stdout/m)
    })

    t.test('following a log yields lines as they are written and ends when the container exits', async (t) => {
      const logPath = join(directory, 'logs', 'follow', '0.log')
      const id = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sh', '-c', 'echo one; read x; echo $x'], stdin: true, logPath }),
      )
      let over = false
      runtime.watch((event) => {
        if (event.type === 'container' && event.container.id === id && event.container.state.type === 'exited') over = true
      })
      const session = await runtime.attach(id, { stdin: true, tty: false })
      let text = ''
      for await (const chunk of runtime.readLog(logPath, { follow: true, finished: () => over, signal: new AbortController().signal })) {
        text += decode(chunk)
        if (text.includes(' one\n') && !text.includes('two')) await session.write(new TextEncoder().encode('two\n'))
      }
      t.match(text, /stdout F one\n.*stdout F two\n$/)
      const tail: string[] = []
      for await (const chunk of runtime.readLog(logPath, {
        follow: false,
        tailLines: 1,
        finished: () => true,
        signal: new AbortController().signal,
      }))
        tail.push(decode(chunk))
      t.match(tail.join(''), /^\S+ stdout F two\n$/)
    })

    t.test('stop sends TERM, then KILL after the grace period', async (t) => {
      const logPath = join(directory, 'logs', 'polite', '0.log')
      const polite = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sh', '-c', 'trap "exit 7" TERM; echo up; while :; do sleep 0.05; done'], logPath }),
      )
      await until('trap is set', () => readFileSync(logPath, 'utf8').includes('up'))
      await runtime.stopContainer(polite, 10_000)
      t.match(await exitOf(runtime, polite), { code: 7 })
      const deafLog = join(directory, 'logs', 'deaf', '0.log')
      const deaf = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sh', '-c', 'trap "" TERM; echo up; while :; do sleep 0.05; done'], logPath: deafLog }),
      )
      await until('trap is set', () => readFileSync(deafLog, 'utf8').includes('up'))
      await runtime.stopContainer(deaf, 200)
      t.match(await exitOf(runtime, deaf), { code: 137, signal: 9 })
    })

    t.test('stopping a container kills all of its descendants', async (t) => {
      const id = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sh', '-c', 'setsid sleep 600 & setsid sh -c "sleep 601 & sleep 602" & sleep 603'] }),
      )
      await until('all run', () => findMarked(`${cluster}/${id}`).length >= 4)
      await runtime.stopContainer(id, 0)
      await until('none left', () => findMarked(`${cluster}/${id}`).length === 0)
      t.pass()
    })

    t.test('exec has streams, an exit code, a deadline and the container environment', async (t) => {
      const id = await run(
        runtime,
        sandbox,
        containerConfig(directory, { command: ['sleep', '600'], env: [{ name: 'COLOUR', value: 'blue' }] }),
      )
      const result = await runtime.execSync(id, ['sh', '-c', 'echo $COLOUR; echo no >&2; exit 3'], 5000)
      t.same([result.code, decode(result.stdout), decode(result.stderr), result.timedOut], [3, 'blue\n', 'no\n', false])
      t.match(await runtime.execSync(id, ['sleep', '60'], 200), { timedOut: true })
      await t.rejects(runtime.execSync(id, ['no-such-program'], 1000), { message: /executable file not found/ })
      const session = await runtime.exec(id, { command: ['cat'], stdin: true, tty: false })
      await session.write(new TextEncoder().encode('through\n'))
      session.end()
      const seen: string[] = []
      for await (const item of session.output) seen.push(item.type === 'exit' ? `exit ${item.code}` : `${item.type} ${decode(item.bytes)}`)
      t.same(seen, ['stdout through\n', 'exit 0'])
    })

    t.test('without stdinOnce, the end of input detaches and leaves the container running', async (t) => {
      const id = await run(runtime, sandbox, containerConfig(directory, { command: ['cat'], stdin: true }))
      const session = await runtime.attach(id, { stdin: true, tty: false })
      session.end()
      for await (const item of session.output) t.same(item, { type: 'exit', code: 0 })
      t.equal((await runtime.list()).containers.find((one) => one.id === id).state.type, 'running')
    })

    t.test('exec with a tty provides a terminal, resizes it and reports the exit code', async (t) => {
      const id = await run(runtime, sandbox, containerConfig(directory, { command: ['sleep', '600'] }))
      const session = await runtime.exec(id, {
        command: ['sh', '-c', 'test -t 0 && echo tty; read x; until [ "$(stty size)" = "37 101" ]; do sleep 0.1; done; stty size; exit 5'],
        stdin: true,
        tty: true,
      })
      let text = ''
      for await (const item of session.output) {
        if (item.type === 'exit') {
          t.equal(item.code, 5)
          break
        }
        text += decode(item.bytes)
        if (text.includes('tty\r\n') && !text.includes('go')) {
          session.resize(101, 37)
          await session.write(new TextEncoder().encode('go\n'))
        }
      }
      t.match(text, /tty\r\n[\s\S]*37 101/)
    })

    t.test('an attached interactive shell has job control and reports its exit code', async (t) => {
      const id = await run(runtime, sandbox, containerConfig(directory, { command: ['sh'], stdin: true, tty: true }))
      const session = await runtime.attach(id, { stdin: true, tty: true })
      await session.write(new TextEncoder().encode('echo in$((40 + 2)); sleep 0.01 & wait; exit 6\n'))
      let text = ''
      for await (const item of session.output) {
        if (item.type !== 'exit') text += decode(item.bytes)
        else t.equal(item.code, 6)
      }
      t.match(text, /in42/)
      t.notMatch(text, /Cannot set tty|job control/)
      t.match(await exitOf(runtime, id), { code: 6 })
    })

    if (level !== 'plain')
      t.test(
        'the termination message comes from its file, or from the log with FallbackToLogsOnError',

        async (t) => {
          const written = await run(
            runtime,
            sandbox,
            containerConfig(directory, { command: ['sh', '-c', 'printf DONE > /dev/termination-log'] }),
          )
          t.match(await exitOf(runtime, written), { message: 'DONE' })
          const logged = await run(
            runtime,
            sandbox,
            containerConfig(directory, { command: ['sh', '-c', 'echo why; exit 1'], terminationMessagePolicy: 'FallbackToLogsOnError' }),
          )
          t.match(await exitOf(runtime, logged), { message: 'why\n' })
        },
      )

    t.test('Node programs resolve cluster names without resolv.conf', async (t) => {
      const names = createNameSockets([])
      t.teardown(() => names.close())
      const server = { ip: '127.244.9.60', port: 10_053 }
      await names.serve(server, async ({ question: { name, type } }) => {
        const isKnown = name === 'web.ns.svc.cluster.local' && type === 'A'
        const answers = isKnown ? [{ name, ttl: 5, data: { type: 'A' as const, address: '10.3.0.1' } }] : []
        return { code: isKnown ? 'NOERROR' : 'NXDOMAIN', authoritative: true, answers, authorities: [], additionals: [] }
      })
      const searches = ['ns.svc.cluster.local', 'svc.cluster.local']
      const pod = await runtime.runSandbox(
        sandboxConfig({ uid: 'uid-names', names: { server: `${server.ip}:${server.port}`, searches, inFile: false } }),
      )
      const script = "for (const name of ['web', 'web.ns']) require('node:dns').lookup(name, (_, address) => console.log(address))"
      const logPath = join(directory, 'logs', 'names', '0.log')
      const id = await run(runtime, pod, containerConfig(directory, { command: ['node', '-e', script], logPath }))
      t.match(await exitOf(runtime, id), { code: 0 })
      t.same(logLines(logPath), ['stdout F 10.3.0.1', 'stdout F 10.3.0.1'])
    })

    if (level !== 'plain')
      t.test('a container has its own file system, host name and processes', async (t) => {
        const volume = join(directory, 'volume')
        mkdirSync(volume, { recursive: true })
        writeFileSync(join(volume, 'token'), 'secret')
        const logPath = join(directory, 'logs', 'root', '0.log')
        // A container gets the host's Node at its own path, which may be below /tmp.
        const nodeFolder = /^\/tmp\/([^/]+)/.exec(process.execPath)?.[1] ?? '/'
        const script = `hostname; echo $$; cat /var/run/secrets/kubernetes.io/serviceaccount/token; echo; echo x > /troupe-test && echo wrote; ls /tmp | grep -vxF '${nodeFolder}' | wc -l; (echo y > /ro/token) 2>/dev/null || echo read-only; cat /data/new/place/token; echo`
        const id = await run(
          runtime,
          sandbox,
          containerConfig(directory, {
            command: ['sh', '-c', script],
            logPath,
            mounts: [
              { hostPath: volume, containerPath: '/var/run/secrets/kubernetes.io/serviceaccount', readOnly: true },
              { hostPath: volume, containerPath: '/ro', readOnly: true },
              { hostPath: volume, containerPath: '/data/new/place', readOnly: false },
            ],
          }),
        )
        t.match(await exitOf(runtime, id), { code: 0 })
        t.same(logLines(logPath), [
          'stdout F p',
          'stdout F 1',
          'stdout F secret',
          'stdout F wrote',
          'stdout F 0',
          'stdout F read-only',
          'stdout F secret',
        ])
        t.throws(() => readFileSync('/troupe-test'), 'the host was not written to')
      })

    if (level !== 'plain')
      t.test(
        'a busybox container has the busybox shell and mounts at most one cgroup version',
        { skip: probeLevel(directory).root !== 'overlay' && 'needs overlayfs: run as root' },
        async (t) => {
          const logPath = join(directory, 'logs', 'busybox', '0.log')
          const script = 'basename "$(readlink -f /bin/sh)"; cut -d" " -f3 /proc/mounts | grep ^cgroup | sort -u | wc -l'
          t.match(
            await exitOf(runtime, await run(runtime, sandbox, containerConfig(directory, { command: ['sh', '-c', script], logPath }))),
            {
              code: 0,
            },
          )
          const [shell, versions] = logLines(logPath).map((line) => line.split(' ')[2])
          t.equal(shell, findApplet('sh') ? 'busybox' : basename(realpathSync('/bin/sh')))
          t.ok(Number(versions) <= 1, 'cgroup v1 and v2 are not both mounted')
        },
      )

    t.test('a memory volume is shared by containers, limited in size and invisible to the host', async (t) => {
      const volume = join(directory, 'volumes', 'memory')
      mkdirSync(volume, { recursive: true })
      if (level === 'plain' || !isRoot)
        return void t.equal(await runtime.mountMemory(volume, {}), false, 'memory volumes need root and namespaces')
      for (const time of ['made', 'there already'])
        t.equal(await runtime.mountMemory(volume, { sizeBytes: 2 ** 20, group: 1234 }), true, time)
      const logPath = join(directory, 'logs', 'memory', '0.log')
      const script = 'echo kept > /v/file; stat -f -c %T /v; stat -c %g /v/file; head -c 2M /dev/zero > /v/much 2>/dev/null || echo full'
      const mount = { hostPath: volume, containerPath: '/v', readOnly: false }
      const writer = { command: ['sh', '-c', script], logPath, mounts: [{ ...mount, subPath: 'below' }] }
      t.match(await exitOf(runtime, await run(runtime, sandbox, containerConfig(directory, writer))), { code: 0 })
      t.same(logLines(logPath), ['stdout F tmpfs', 'stdout F 1234', 'stdout F full'])
      const reader = { command: ['grep', 'kept', '/v/below/file'], mounts: [mount] }
      t.match(await exitOf(runtime, await run(runtime, sandbox, containerConfig(directory, reader))), { code: 0 })
      t.same(readdirSync(volume), [])
      rmSync(volume, { recursive: true })
      const out = { ...reader, mounts: [{ ...mount, subPath: '../..' }] }
      await t.rejects(runtime.createContainer(sandbox, containerConfig(directory, out)), { message: /not within volume path/ })
    })

    t.test('two Node programs of two pods listen on the same port', async (t) => {
      const script = "require('http').createServer((q,s)=>s.end(process.env.POD_IP+' '+q.socket.remoteAddress)).listen(18080)"
      for (const ip of ['127.244.1.21', '127.244.1.22']) {
        const pod = await runtime.runSandbox(sandboxConfig({ ip, uid: ip, name: 'web', hostname: 'web' }))
        await run(
          runtime,
          pod,
          containerConfig(directory, {
            image: 'node',
            command: ['node', '-e', script],
            env: [{ name: 'POD_IP', value: ip }],
            logPath: join(directory, 'logs', ip, '0.log'),
          }),
        )
        const text = await until('answer', () =>
          fetch(`http://${ip}:18080/`).then(
            (answer) => answer.text(),
            () => '',
          ),
        )
        t.equal(text, `${ip} 127.0.0.1`)
      }
    })

    t.test('a reconnecting kubelet finds its own containers', async (t) => {
      const id = await run(runtime, sandbox, containerConfig(directory, { command: ['sleep', '600'], attempt: 3, labels: { a: 'b' } }))
      const second = connectRuntime({ socket: server.socket, node: 'n1' })
      t.teardown(() => second.close())
      t.match(await containerOf(second, id), { podUid: 'uid-1', attempt: 3, labels: { a: 'b' }, state: { type: 'running' } })
      const other = connectRuntime({ socket: server.socket, node: 'n2' })
      t.teardown(() => other.close())
      t.same(await other.list(), { sandboxes: [], containers: [] })
    })

    t.test('removing a sandbox removes its containers', async (t) => {
      await runtime.removeSandbox(sandbox)
      const left = await runtime.list()
      t.notOk(left.sandboxes.some(({ id }) => id === sandbox))
      t.notOk(left.containers.some(({ sandboxId }) => sandboxId === sandbox))
    })

    t.test('a killed server leaves no process behind and is restarted', async (t) => {
      const pod = await runtime.runSandbox(sandboxConfig({ uid: 'uid-9' }))
      await run(runtime, pod, containerConfig(directory, { command: ['sh', '-c', 'setsid sleep 700 & sleep 701'] }))
      await until('all run', () => findMarked(`${cluster}/`).length >= 3)
      const old = server.pid()
      process.kill(old as number, 'SIGKILL')
      await until('another server', () => server.pid() !== undefined && server.pid() !== old)
      t.same(findMarked(`${cluster}/`), [])
      await until('the client is back', () =>
        runtime.list().then(
          (state) => state.sandboxes.length === 0,
          () => false,
        ),
      )
      t.pass()
    })
  })
}

t.test('exec right after the start sees the files of the container', { skip: best === 'plain' && 'needs namespaces' }, async (t) => {
  const directory = scratch()
  // Delay chroot, as a busy machine might.
  const tools = join(directory, 'tools')
  mkdirSync(tools)
  writeFileSync(join(tools, 'chroot'), `#!/bin/sh\nsleep 0.5\nPATH=${process.env['PATH']}\nexec chroot "$@"\n`, { mode: 0o755 })
  const path = process.env['PATH']
  process.env['PATH'] = `${tools}:${path}`
  const options = { socket: join(directory, 's'), directory: join(directory, 'rt'), cluster: `test-${process.pid}-entered` }
  const server = await startRuntimeServer(options).finally(() => (process.env['PATH'] = path))
  const runtime = connectRuntime({ socket: server.socket, node: 'n1' })
  t.teardown(async () => {
    runtime.close()
    await server.stop()
  })
  const mounts = [{ hostPath: directory, containerPath: '/own', readOnly: true }]
  const id = await run(runtime, await runtime.runSandbox(sandboxConfig()), containerConfig(directory, { command: ['sleep', '60'], mounts }))
  t.match(await runtime.execSync(id, ['test', '-d', '/own/tools'], 10_000), { code: 0 })
})

t.test('a cluster process that is killed with SIGKILL leaves no process behind', async (t) => {
  const directory = scratch()
  const cluster = `test-${process.pid}-parent`
  const module = (name: string) =>
    JSON.stringify(pathToFileURL(join(import.meta.dirname, '../../../../src/kubernetes/node/runtime/drivers/process', name)).href)
  const program = `
    import { startRuntimeServer } from ${module('launch.js')}
    import { connectRuntime } from ${module('../client.js')}
    const server = await startRuntimeServer(${JSON.stringify({ socket: join(directory, 's'), directory: join(directory, 'rt'), cluster })})
    const runtime = connectRuntime({ socket: server.socket, node: 'n1' })
    const sandbox = await runtime.runSandbox(${JSON.stringify(sandboxConfig())})
    for (let i = 0; i < 3; i++) await runtime.startContainer(await runtime.createContainer(sandbox, ${JSON.stringify(containerConfig(directory, { command: ['sh', '-c', 'setsid sleep 800 & sleep 801'] }))}))
    console.log(server.pid())`
  const parent = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['ignore', 'pipe', 'inherit'] })
  let out = ''
  parent.stdout.on('data', (chunk) => (out += chunk))
  await until('containers run', () => out.includes('\n') && findMarked(`${cluster}/`).length >= 6)
  const serverPid = Number(out)
  parent.kill('SIGKILL')
  await until('nothing left', () => findMarked(`${cluster}/`).length === 0)
  await until('the server is gone', () => {
    try {
      return !process.kill(serverPid, 0) || readFileSync(`/proc/${serverPid}/stat`, 'utf8').includes(') Z')
    } catch {
      return true
    }
  })
  t.pass()
})

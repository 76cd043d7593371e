/** Test images made from this machine's Debian packages, with the users, paths and start-up behaviour of the official images. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Entry } from './image-builder.js'

export interface Recipe {
  tags: string[]
  /** The installed program that the image needs, and its Debian package. */
  program: string
  debianPackage: string
  /** Layers on top of baseLayer(). */
  layers(): Entry[][]
  config: object
}

const path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const directory = (name: string, mode = 0o755, uid = 0): Entry => ({ name, type: 'directory', mode, uid, gid: uid })
const symlink = (name: string, linkname: string): Entry => ({ name, type: 'symlink', linkname })
const script = (name: string, body: string): Entry => ({ name, mode: 0o755, content: `#!/bin/sh\nset -e\n${body}\n` })
const copy = (file: string): Entry => ({ name: file.slice(1), content: readFileSync(file), mode: statSync(file).mode & 0o777 })

/** The programs and the shared libraries that they load, at their paths on this machine, with the cache through which it finds them. */
export function withLibraries(...programs: string[]): Entry[] {
  const libraries = spawnSync('ldd', programs, { encoding: 'utf8' }).stdout.match(/\/\S+(?= \(0x)/g) ?? []
  return [...new Set([...programs, ...libraries, '/etc/ld.so.cache'])].map(copy)
}

function copyTree(root: string): Entry[] {
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name))
  return files
    .filter((file) => !file.includes('/man/') && statSync(file, { throwIfNoEntry: false })?.isFile())
    .sort()
    .map(copy)
}

function accounts(...extra: [name: string, id: number, home: string][]): Entry[] {
  const users = [['root', 0, '/root'], ['nobody', 65534, '/home'], ...extra]
  return [
    { name: 'etc/passwd', content: users.map(([name, id, home]) => `${name}:x:${id}:${id}::${home}:/bin/sh\n`).join('') },
    { name: 'etc/group', content: [...users, ['nogroup', 65534]].map(([name, id]) => `${name}:x:${id}:\n`).join('') },
  ]
}

/** BusyBox, with its applets as hard links. */
export function baseLayer(): Entry[] {
  const applets = execFileSync('/bin/busybox', ['--list'], { encoding: 'utf8' }).trim().split('\n')
  return [
    ...['bin', 'dev', 'etc', 'home', 'run', 'usr/bin', 'usr/sbin', 'var/www'].map((name) => directory(name)),
    directory('root', 0o700),
    directory('tmp', 0o1777),
    symlink('var/run', '/run'),
    symlink('usr/bin/env', '../../bin/env'),
    ...withLibraries('/bin/busybox'),
    ...applets
      .filter((name) => name !== 'busybox')
      .map((name): Entry => ({ name: `bin/${name}`, type: 'link', linkname: 'bin/busybox', mode: 0o755 })),
    ...accounts(),
    { name: 'etc/nsswitch.conf', content: 'passwd: files\ngroup: files\nhosts: files dns\n' },
  ]
}

/** Run as root, an entrypoint hands these directories to `user` and restarts as that user. */
const dropRoot = (user: string, directories: string) => `if [ "$(id -u)" = 0 ]; then
  chown -R ${user} ${directories}
  exec /usr/bin/setpriv --reuid ${user} --regid ${user} --clear-groups "$0" "$@"
fi`

function nginx(tags: string[], unprivileged: boolean): Recipe {
  const port = unprivileged ? 8080 : 80
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${unprivileged ? '/tmp' : '/var/cache/nginx'}/${kind}_temp;`,
  )
  const conf = `${unprivileged ? 'pid /tmp/nginx.pid;' : 'user nginx;'}
error_log /var/log/nginx/error.log notice;
events {}
http {
  include mime.types;
  ${temporary.join('\n  ')}
  include conf.d/*.conf;
}
`
  return {
    tags,
    program: '/usr/sbin/nginx',
    debianPackage: 'nginx',
    layers: () => [
      withLibraries('/usr/sbin/nginx'),
      [
        ...accounts(['nginx', 101, '/nonexistent']),
        ...['var/cache/nginx', 'var/lib/nginx'].map((name) => directory(name, 0o755, unprivileged ? 101 : 0)),
        symlink('var/log/nginx/access.log', '/dev/stdout'),
        symlink('var/log/nginx/error.log', '/dev/stderr'),
        copy('/etc/nginx/mime.types'),
        { name: 'etc/nginx/nginx.conf', content: conf },
        { name: 'etc/nginx/conf.d/default.conf', content: `server { listen ${port}; root /usr/share/nginx/html; }\n` },
        { name: 'usr/share/nginx/html/index.html', content: '<h1>Welcome to nginx!</h1>\n' },
        script('docker-entrypoint.sh', 'exec "$@"'),
      ],
    ],
    config: {
      Entrypoint: ['/docker-entrypoint.sh'],
      Cmd: ['nginx', '-g', 'daemon off;'],
      Env: [path],
      User: unprivileged ? '101' : '',
      StopSignal: 'SIGQUIT',
      ExposedPorts: { [`${port}/tcp`]: {} },
    },
  }
}

const redisEntrypoint = `case "$1" in -* | *.conf) set -- redis-server "$@" ;; esac
[ "$1" = redis-server ] || exec "$@"
${dropRoot('redis', '.')}
exec "$@"`

const redis: Recipe = {
  tags: ['redis:latest', 'redis:7'],
  program: '/usr/bin/redis-server',
  debianPackage: 'redis-server',
  layers: () => [
    [
      ...withLibraries('/usr/bin/redis-server', '/usr/bin/redis-cli', '/usr/bin/setpriv'),
      ...accounts(['redis', 999, '/data']),
      directory('data', 0o755, 999),
      // The official image is compiled with protected mode off.
      script('usr/local/bin/redis-server', 'exec /usr/bin/redis-server "$@" --protected-mode no'),
      script('usr/local/bin/docker-entrypoint.sh', redisEntrypoint),
    ],
  ],
  config: {
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['redis-server'],
    Env: [path],
    WorkingDir: '/data',
    Volumes: { '/data': {} },
    ExposedPorts: { '6379/tcp': {} },
  },
}

const postgresVersion = (existsSync('/usr/lib/postgresql') && readdirSync('/usr/lib/postgresql').at(-1)) || '15'
const postgresHome = `/usr/lib/postgresql/${postgresVersion}`
const postgresData = '/var/lib/postgresql/data'
const postgresEntrypoint = `case "$1" in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] && [ "$2" != --version ] || exec "$@"
mkdir -p "$PGDATA"
chmod 700 "$PGDATA" || true
${dropRoot('postgres', '"$PGDATA" /run/postgresql')}
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  user=\${POSTGRES_USER:-postgres} method=\${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}
  database=\${POSTGRES_DB:-$user}
  [ -n "$POSTGRES_PASSWORD" ] || [ "$method" = trust ] || { echo 'A new database needs POSTGRES_PASSWORD.' >&2; exit 1; }
  printf '%s\\n' "$POSTGRES_PASSWORD" | initdb --no-sync --auth trust --encoding UTF8 --username "$user" --pwfile /dev/stdin
  echo "host all all all $method" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  [ "$database" = postgres ] || echo "CREATE DATABASE \\"$database\\"" | postgres --single postgres
  initdb --sync-only
fi
exec "$@"`

const postgres: Recipe = {
  tags: ['postgres:latest', 'postgres:15'],
  program: `${postgresHome}/bin/postgres`,
  debianPackage: 'postgresql',
  layers: () => [
    [
      ...withLibraries(
        ...['postgres', 'initdb', 'psql', 'pg_isready', 'pg_ctl'].map((name) => `${postgresHome}/bin/${name}`),
        ...['plpgsql', 'dict_snowball'].map((name) => `${postgresHome}/lib/${name}.so`),
        '/usr/bin/setpriv',
        '/usr/bin/locale',
      ),
      ...copyTree(`/usr/share/postgresql/${postgresVersion}`),
      // The default time zone abbreviations are resolved only when they are used.
      copy('/usr/share/zoneinfo/UTC'),
      ...accounts(['postgres', 999, '/var/lib/postgresql']),
      directory('var/lib/postgresql', 0o1777, 999),
      directory(postgresData.slice(1), 0o1777, 999),
      directory('run/postgresql', 0o3777, 999),
      script('usr/local/bin/docker-entrypoint.sh', postgresEntrypoint),
    ],
  ],
  config: {
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['postgres'],
    Env: [`${path}:${postgresHome}/bin`, `PGDATA=${postgresData}`],
    StopSignal: 'SIGINT',
    Volumes: { [postgresData]: {} },
    ExposedPorts: { '5432/tcp': {} },
  },
}

const node: Recipe = {
  tags: ['node:latest'],
  program: process.execPath,
  debianPackage: 'nodejs',
  layers: () => [
    [
      ...withLibraries(process.execPath).map((entry, i) => (i === 0 ? { ...entry, name: 'usr/local/bin/node' } : entry)),
      ...accounts(['node', 1000, '/home/node']),
      script('usr/local/bin/docker-entrypoint.sh', 'case "$1" in -* | *.js) set -- node "$@" ;; esac\nexec "$@"'),
    ],
  ],
  config: { Entrypoint: ['docker-entrypoint.sh'], Cmd: ['node'], Env: [path] },
}

export const recipes = {
  busybox: {
    tags: ['busybox:latest'],
    program: '/bin/busybox',
    debianPackage: 'busybox-static',
    layers: () => [],
    config: { Cmd: ['sh'], Env: [path] },
  },
  nginx: nginx(['nginx:latest', 'nginx:1.27'], false),
  'nginx-unprivileged': nginx(['nginxinc/nginx-unprivileged:latest'], true),
  redis,
  postgres,
  node,
} satisfies Record<string, Recipe>

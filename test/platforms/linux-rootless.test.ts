import { testOnDebian } from './linux.js'

/** Only the first one restricts its program. */
const profiles = '/usr/sbin/mysqld { } profile named /usr/sbin/named flags=(complain) { }'

testOnDebian('rootless.mjs', { user: 'dev', flags: '--runtime oci', prepare: async () => `echo '${profiles}' | apparmor_parser` })

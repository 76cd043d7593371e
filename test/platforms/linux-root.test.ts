import { testOnDebian } from './linux.js'

testOnDebian('root.mjs', { user: 'root', flags: '--runtime oci' })

/** The OCI runtime's port under each engine and kind of user that runtime.test.ts leaves out. */
import { testRuntimeCases } from './runtime-driver.js'

testRuntimeCases('crun', ['root', 'single-uid'])
testRuntimeCases('runc', ['root', 'subuids', 'single-uid'])

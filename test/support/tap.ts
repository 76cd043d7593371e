/**
 * The build makes the tests import tap through this file. From Node 26, loading tap adds --no-warnings to NODE_OPTIONS, and so no test
 * would see the warnings of a program that it starts.
 */
import t from 'tap'

const options = process.env['NODE_OPTIONS']?.replace(/ ?--no-warnings$/, '')
if (options) process.env['NODE_OPTIONS'] = options
else delete process.env['NODE_OPTIONS']

export * from 'tap'
// biome-ignore lint/style/noDefaultExport: it stands in for tap's
export default t

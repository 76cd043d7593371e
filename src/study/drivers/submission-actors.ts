/** What `troupe/actors` exports to a submission. The other exports load and run modules, which would have the grader's rights. */
export { CodedError } from '../../base/errors.js'
export { defineSystem, supervisor, worker } from '../user-actors/definition.js'

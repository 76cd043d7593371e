export { digestOf } from '../base/digest.js'

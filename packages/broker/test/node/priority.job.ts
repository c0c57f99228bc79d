/** A job that reports the priority of its thread. */
export { getPriority as default } from 'node:os'

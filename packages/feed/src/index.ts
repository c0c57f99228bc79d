export { Feed } from './feed.ts'
export type { FeedOptions } from './feed-options.ts'
export type { FeedMessage, FeedSelection } from './selection.ts'

/** What happens to a loop's current message when the loop exits by `break` or by an error. */
export type Unfinished = 'done' | 'again'

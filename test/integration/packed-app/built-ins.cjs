/** Prints the names that this Node has: `Global`, `Global.member`, `.method` of any global class, and `module:export`. */
const names = []
const own = (value) => (Object(value) === value ? Object.getOwnPropertyNames(value) : [])
for (const global of own(globalThis).filter((name) => name !== 'localStorage')) {
  const value = globalThis[global]
  names.push(global, ...own(value).map((member) => `${global}.${member}`))
  names.push(...own(value?.prototype).map((method) => `.${method}`))
}
for (const name of process.argv.slice(2).filter(require('node:module').isBuiltin))
  names.push(name, ...own(require(name)).map((member) => `${name}:${member}`))
console.log(JSON.stringify(names))

// OpenTelemetry patches the prototype of the `Kafka` that a package's main file exports.
exports.Kafka = require('./src/index.js')

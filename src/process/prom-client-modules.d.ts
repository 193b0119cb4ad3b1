/** The modules of prom-client that metrics.ts takes one by one: the package declares the whole alone. */
declare module 'prom-client/lib/counter.js' {
  import prom = require('prom-client');
  export default prom.Counter;
}

declare module 'prom-client/lib/gauge.js' {
  import prom = require('prom-client');
  export default prom.Gauge;
}

declare module 'prom-client/lib/histogram.js' {
  import prom = require('prom-client');
  export default prom.Histogram;
}

declare module 'prom-client/lib/registry.js' {
  import prom = require('prom-client');
  export default prom.Registry;
}

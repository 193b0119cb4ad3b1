/**
 * What we use of node:http and node:https. Import them from here alone: an `import` of node:http reads
 * all that it exports, which loads Node's own fetch and WebSocket and takes 4 MB of each process.
 */
const http = process.getBuiltinModule('node:http');
const https = process.getBuiltinModule('node:https');

export const {
  createServer: createHttpServer,
  request: httpRequest,
  Agent: HttpAgent,
  STATUS_CODES,
  ServerResponse,
} = http;
export const { createServer: createHttpsServer, request: httpsRequest, Agent: HttpsAgent } = https;

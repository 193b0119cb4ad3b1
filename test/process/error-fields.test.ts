import assert from 'node:assert';
import t from 'tap';
import { StatusError } from '../../src/api/status.ts';
import { errorFields } from '../../src/process/error-fields.ts';
import { GrpcError } from '../../src/wire/grpc/grpc-error.ts';
import { InvariantError } from '../../src/raft/invariant.ts';

const refused = Object.assign(new Error('connect ECONNREFUSED 10.0.0.1:6443'), { code: 'ECONNREFUSED' });
const early = Object.assign(new Error('certificate is not yet valid'), { code: 'CERT_NOT_YET_VALID' });

function hasStack(error: unknown, withStacks = false): boolean {
  return 'stack' in (errorFields(error, withStacks) as object);
}

void t.test('errorFields() gives no stack of what the world does: refused, too early, gone, a Status', (t) => {
  const expected = {
    refused,
    early,
    'a Status': new StatusError('ServiceUnavailable', 'the store ended the watch'),
    gRPC: new GrpcError('UNAVAILABLE', 'etcdserver: no leader'),
    'with knowledge added': new Error('no API server answers', { cause: refused }),
    gathered: new AggregateError([refused, early], 'none of them'),
    aborted: AbortSignal.abort().reason as unknown,
  };
  for (const [name, error] of Object.entries(expected)) t.notOk(hasStack(error), name);
  t.ok(hasStack(refused, true), 'unless all stacks are wanted');
  t.end();
});

void t.test('errorFields() gives the stack of a defect, wherever in the chain it is', (t) => {
  const defect = new TypeError("Cannot read properties of undefined (reading 'spec')");
  const failed = ((): unknown => {
    try {
      return assert.equal(1, 2);
    } catch (error) {
      return error;
    }
  })();
  const defects = {
    defect,
    'an assert': failed,
    'an invariant': new InvariantError('commit moved back'),
    'of no kind': new Error('leading ended unasked'),
    'with knowledge added': new StatusError('InternalError', 'cannot sync', { cause: defect }),
    gathered: new AggregateError([refused, defect], 'a part failed'),
  };
  for (const [name, error] of Object.entries(defects)) t.ok(hasStack(error), name);
  t.match(errorFields(defects['with knowledge added'], false), { stack: /cannot sync.*caused by: TypeError/s });
  t.end();
});

void t.test('errorFields() says each cause once, and ends with an error that is its own cause', (t) => {
  const outer = new StatusError('ServiceUnavailable', 'no answer: certificate is not yet valid', { cause: early });
  t.same(errorFields(outer, false), { type: 'StatusError', message: outer.message, code: 503 });
  t.match(errorFields(new Error('cannot ask', { cause: refused }), false), {
    message: `cannot ask: ${refused.message}`,
  });
  const loop = new Error('loop');
  loop.cause = loop;
  t.match(errorFields(loop, false), { message: 'loop' });
  t.end();
});

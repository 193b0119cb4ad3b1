/**
 * The steps that HAProxy's rules cannot express, in Lua 5.3 and 5.4. A plain request runs none of them. Each step only ever sets
 * a variable that lets a request go on, so a step that fails or runs out of time refuses the request.
 */

/** Reads a path as nginx does: decoded once, slashes merged, dot segments resolved. */
const PATHS = String.raw`
local function byte_of(hex) return string.char(tonumber(hex, 16)) end
local function escape(c) return string.format('%%%02X', c:byte()) end
local function merged(path) return (path:gsub('//+', '/')) end

-- Gives nil for a path that climbs above the root.
local function resolved(path)
  local kept, has_dots, ends_in_slash = {}, false, false
  for segment in path:gmatch('/([^/]*)') do
    ends_in_slash = segment == '' or segment == '.' or segment == '..'
    has_dots = has_dots or (ends_in_slash and segment ~= '')
    if segment == '..' then
      if table.remove(kept) == nil then return nil end
    elseif not ends_in_slash then
      kept[#kept + 1] = segment
    end
  end
  return '/' .. table.concat(kept, '/') .. ((ends_in_slash and #kept > 0) and '/' or ''), has_dots
end

core.register_action('read_path', { 'http-req' }, function(txn)
  local raw = txn.sf:path()
  if raw:gsub('%%%x%x', ''):find('[%%#]') or raw:find('%%00') then return end
  local text, has_dots = resolved((raw:gsub('%%(%x%x)', byte_of)))
  if text == nil then return end
  -- Servlet containers drop ";parameters", and some servers take a backslash for a slash.
  local loose = merged(text:gsub('\\', '/'):gsub(';[^/]*', ''))
  if (loose .. '/'):find('/%.%.?/') then return end
  local encoded = text:gsub('[^%w%-._~/!$&\'()*+,;=:@]', escape)
  -- Apps disagree about dot segments and about "//" at the start, so none gets to see them.
  local sent = has_dots and encoded or raw:gsub('^//+', '/')
  txn:set_var('txn.sent', sent)
  txn:set_var('txn.encoded', encoded)
  txn:set_var('txn.tidy', merged(sent:gsub('%%(%x%x)', function(hex)
    return byte_of(hex):match('[%w%-._~]')
  end)))
  txn:set_var('txn.text', text)
  txn:set_var('txn.loose_text', loose)
  txn:set_var('txn.loose_path', (loose:gsub('[^!-$&-~]', escape)))
  txn:set_var('txn.path', (text:gsub('[^!-$&-~]', escape)))
end)
`;

/** Checks the htpasswd forms that crypt(3) lacks, and remembers good passwords: bcrypt is too slow for every request. */
const PASSWORDS = String.raw`
local PASSWORD_BYTES_MAX, REMEMBERED_MAX = 256, 500
local remembered, remembered_count = {}, 0
local function unhex(text) return (text:gsub('%x%x', byte_of)) end

-- Apache's MD5 scheme, the default of htpasswd.
local function apr1(txn, password, salt)
  local function md5(text) return txn.c:digest(text, 'md5') end
  local text = password .. '$apr1$' .. salt .. md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local bits = #password
  while bits > 0 do
    text = text .. (bits & 1 == 1 and '\0' or password:sub(1, 1))
    bits = bits >> 1
  end
  local sum = md5(text)
  for round = 0, 999 do
    local is_odd = round & 1 == 1
    sum = md5((is_odd and password or sum) .. (round % 3 > 0 and salt or '') .. (round % 7 > 0 and password or '')
      .. (is_odd and sum or password))
  end
  return sum
end

local function fingerprint(txn)
  return txn.c:digest(txn:get_var('txn.user') .. ' ' .. txn.sf:http_auth_pass(), 'sha256')
end

core.register_action('check_password', { 'http-req' }, function(txn)
  local scheme, hash, salt = txn:get_var('txn.user'):match('^(%w+),(%x*),(%x*)$')
  local password = txn.sf:http_auth_pass()
  if #password > PASSWORD_BYTES_MAX then return end
  hash, salt = unhex(hash), unhex(salt)
  if remembered[fingerprint(txn)]
    or (scheme == 'plain' and txn.c:digest('.' .. password, 'sha256') == txn.c:digest('.' .. hash, 'sha256'))
    or (scheme == 'sha1' and txn.c:digest(password .. salt, 'sha1') == hash)
    or (scheme == 'apr1' and apr1(txn, password, salt) == hash) then
    txn:set_var('txn.has_password', true)
  elseif scheme == 'crypt' then
    txn:set_var('txn.needs_crypt', true)
  end
end)

core.register_action('remember_password', { 'http-req' }, function(txn)
  local key = fingerprint(txn)
  if remembered[key] then return end
  if remembered_count == REMEMBERED_MAX then remembered, remembered_count = {}, 0 end
  remembered[key], remembered_count = true, remembered_count + 1
end)
`;

/** Cookies of a login service's answer that reach the browser. oauth2-proxy splits a large session over several. */
export const LOGIN_COOKIES_MAX = 6;

/** Asks the login service through the frontend `logins`, which adds TLS and picks a server. */
const LOGINS = String.raw`
local LOGIN_SECONDS, LOGIN_HEADERS_MAX = 15, 200
local NOT_SHOWN = {}
for name in ([[host connection keep-alive upgrade te expect content-length transfer-encoding http2-settings x-bramble-login
  x-original-url x-original-uri x-original-method x-forwarded-method x-forwarded-uri x-auth-request-redirect]]):gmatch('%S+') do
  NOT_SHOWN[name] = true
end

local function question(txn, backend, method)
  local uri = txn.sf:pathq()
  local lines = {
    method .. ' ' .. txn:get_var('txn.login_uri') .. ' HTTP/1.1',
    'host: ' .. txn:get_var('txn.login_authority'),
    'connection: close',
    'x-bramble-login: ' .. backend,
    'x-original-url: ' .. txn:get_var('txn.scheme') .. '://' .. txn:get_var('txn.authority') .. uri,
    'x-original-method: ' .. txn.sf:method(),
    'x-forwarded-method: ' .. txn.sf:method(),
    'x-forwarded-uri: ' .. uri,
    'x-auth-request-redirect: ' .. uri,
  }
  for name, values in pairs(txn.http:req_get_headers()) do
    if not NOT_SHOWN[name] and not name:find('_') then
      for index = 0, #values do lines[#lines + 1] = name .. ': ' .. values[index] end
    end
  end
  if method ~= 'GET' and method ~= 'HEAD' then lines[#lines + 1] = 'content-length: 0' end
  return table.concat(lines, '\r\n') .. '\r\n\r\n'
end

-- Gives the status and the headers, or nil for an answer that is cut short.
local function read_answer(socket)
  local status = (socket:receive('*l') or ''):match('^HTTP/1%.%d (%d%d%d)')
  if status == nil then return nil end
  local headers = {}
  for _ = 1, LOGIN_HEADERS_MAX do
    local line = socket:receive('*l')
    if line == '' then return tonumber(status), headers end
    local name, value = (line or ''):match('^([^:]+): ?(.*)$')
    if name == nil then return nil end
    headers[#headers + 1] = { name = name:lower(), value = value }
  end
end

core.register_action('ask_login', { 'http-req' }, function(txn, address, backend, method, copied)
  local wanted = {}
  for name in copied:gmatch('[^,]+') do wanted[name] = true end
  local socket = core.tcp()
  socket:settimeout(LOGIN_SECONDS)
  local status, headers
  if socket:connect(address) and socket:send(question(txn, backend, method)) then status, headers = read_answer(socket) end
  socket:close()
  if status == nil then return end
  for name in pairs(wanted) do txn.http:req_del_header(name) end
  local cookies = 0
  for _, header in ipairs(headers) do
    if header.name == 'set-cookie' then
      cookies = cookies + 1
      txn:set_var('txn.cookie' .. cookies, header.value, true)
    elseif header.name == 'www-authenticate' then
      txn:set_var('txn.challenge', header.value)
    end
    if wanted[header.name] and status // 100 == 2 then txn.http:req_add_header(header.name, header.value) end
  end
  txn:set_var('txn.login', status)
end, 4)
`;

/** The file that `lua-load` names. */
export const ENGINE_SCRIPT = PATHS + PASSWORDS + LOGINS;

-- The table that the script knows as redis.
local facade = setmetatable({}, { __index = redis })

function facade.pcall(name, ...)
  return send({ n = select('#', ...) + 1, string.upper(name), ... })
end

function facade.call(...)
  local reply = facade.pcall(...)
  if type(reply) == 'table' and reply.err then
    -- Before version 7, which added the constant, Redis raises a text.
    error(redis.REDIS_VERSION_NUM and reply or reply.err, 0)
  end
  return reply
end

return facade

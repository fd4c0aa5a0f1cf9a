-- What all rules share. A command is a list of its words, with the name in upper case and their number in n.
-- A rule returns a function that replaces send. It returns an error as a table, as redis.pcall does.
local only_keys, keys_and_values, without_keys = ...

local function send(command)
  return redis.pcall(unpack(command, 1, command.n))
end

-- The first and the last position of a key, and the step between them.
local function key_positions(command)
  local name = command[1]
  if only_keys[name] or keys_and_values[name] then
    return 2, command.n, only_keys[name] and 1 or 2
  end
  return 2, without_keys[name] and 1 or math.min(2, command.n), 1
end

-- Refuses a key that is not in KEYS.
local pass, declared = send, {}
for _, key in ipairs(KEYS) do
  declared[key] = true
end

return function(command)
  local first, last, step = key_positions(command)
  for position = first, last, step do
    local key = tostring(command[position])
    if not declared[key] then
      return { err = 'ERR script tried accessing undeclared key, key: ' .. key }
    end
  end
  return pass(command)
end

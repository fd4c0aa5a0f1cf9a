-- Answers some commands or subcommands with an error.
local refused, message = ...
local pass = send

return function(command)
  if refused[command[1]] or refused[command[1] .. ' ' .. string.upper(tostring(command[2]))] then
    return { err = message }
  end
  return pass(command)
end

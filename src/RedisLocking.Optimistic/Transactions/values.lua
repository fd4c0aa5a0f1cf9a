-- Compares values that are strings or numbers.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  holds(operator, order)  whether an order of -1, 0 or 1 satisfies '=', '!', '>' or '<'
--          compare_value(entry, place, is_text, operator, operand)
--                                  whether the value of an entry satisfies the operator. A value of another type, or a value
--                                  that does not exist, is not equal.
--          has_content(entry, json)
--                                  whether the value of an entry is the same JSON, whatever its spaces and the order of its
--                                  properties
-- Errors   COMPARE, the position as the part knows it, and the type of the value: a value was compared by order with a value
--          of another type.
-- Needs    Calls/parts.lua
local function holds(operator, order)
  if operator == '=' then
    return order == 0
  elseif operator == '!' then
    return order ~= 0
  elseif operator == '>' then
    return order > 0
  end
  return order < 0
end

local function order_of(one, other)
  return one == other and 0 or (one > other and 1 or -1)
end

-- Compares bytes, because Lua's own comparison depends on the server's locale.
local function order_of_texts(one, other)
  for at = 1, math.min(#one, #other) do
    local left, right = string.byte(one, at), string.byte(other, at)
    if left ~= right then
      return left > right and 1 or -1
    end
  end
  return order_of(#one, #other)
end

-- A decoded number has about 16 digits, and a decoded empty array is the same as an empty object. So JSON with longer numbers is
-- only equal if its bytes are, and an empty array gets a number that no other array can contain.
local LONG_NUMBER = string.rep('[%d%.]', 16)
local EMPTY_ARRAY = '[1234567890123456]'

-- Other ways to write the same characters. With them, each string ends at the next quote, and no bracket in it looks like an array.
local ESCAPES = { ['"'] = '\\u0022', ['\\'] = '\\u005c' }
local function without_brackets(text)
  return (string.gsub(text, '%[', '\\u005b'))
end

local function content_of(json)
  json = string.gsub(json, '\\(.)', ESCAPES)
  if string.find(json, LONG_NUMBER) and string.find(string.gsub(json, '%b""', '""'), LONG_NUMBER) then
    return nil
  end
  if string.find(json, '%[%s*%]') then
    json = string.gsub(string.gsub(json, '%b""', without_brackets), '%[%s*%]', EMPTY_ARRAY)
  end
  local known, decoded = pcall(cjson.decode, json)
  return known and { decoded } or nil
end

local function is_same(one, other)
  if type(one) ~= 'table' or type(other) ~= 'table' then
    return one == other
  end
  for name, value in pairs(one) do
    if not is_same(value, other[name]) then
      return false
    end
  end
  for name in pairs(other) do
    if one[name] == nil then
      return false
    end
  end
  return true
end

local function has_content(entry, json)
  if entry.version == 0 or entry.value == json then
    return entry.version > 0
  end
  local content = content_of(entry.value)
  return content ~= nil and is_same(content, content_of(json))
end

-- Objects and arrays cannot be ordered, so they are not decoded.
local function scalar(value)
  local first = string.match(value, '^%s*(.)')
  if first == '{' or first == '[' then
    return nil, 'an object or array'
  end
  local known, decoded = pcall(cjson.decode, value)
  local kinds = { string = 'a string', number = 'a number', boolean = 'a boolean' }
  if known and kinds[type(decoded)] then
    return decoded, kinds[type(decoded)]
  end
  return nil, 'null'
end

local function compare_value(entry, place, is_text, operator, operand)
  if entry.version == 0 then
    return operator == '!'
  end
  local value, kind = scalar(entry.value)
  if is_text and kind == 'a string' then
    return holds(operator, order_of_texts(value, operand))
  elseif not is_text and kind == 'a number' then
    return holds(operator, order_of(value, tonumber(operand)))
  elseif operator == '=' or operator == '!' then
    return operator == '!'
  end
  error({ err = string.format('COMPARE %d %s', place_of(place), kind) })
end

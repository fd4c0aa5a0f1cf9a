using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using KeraLua;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>Runs the real Lua scripts on a <see cref="Keyspace"/>. Each script is compiled once, so one instance can serve many runs.</summary>
internal sealed class Interpreter : IDisposable
{
    // Redis embeds Lua 5.1 with additional libraries, whereas this is Lua 5.4. The digest only needs to distinguish the holders of one run.
    private const string Prelude = """
        local command, type = command, type
        unpack, struct, bit = table.unpack, { pack = string.pack }, { bxor = function(one, other) return one ~ other end }
        redis = { pcall = command }
        function redis.call(...)
          local reply = command(...)
          return type(reply) == 'table' and reply.err and error(reply) or reply
        end
        function redis.sha1hex(text)
          local hash = 0
          for _, letter in ipairs({ text:byte(1, -1) }) do
            hash = (hash * 31 + letter) % 8388593
          end
          return string.format('%06x', hash)
        end
        """;

    private readonly Lua _lua = new() { Encoding = Encoding.Latin1 };
    private readonly ConditionalWeakTable<string, StrongBox<int>> _compiled = [];

    // Stored in a field, so that the delegate stays alive for as long as Lua can call it.
    private readonly LuaFunction _command;
    private Keyspace _keyspace = null!;

    public Interpreter()
    {
        _command = _ => RunCommand();
        _lua.Register("command", _command);
        _lua.DoString(Prelude);
    }

    /// <summary>Runs a script and returns its reply in the format that <see cref="Keyspace"/> uses.</summary>
    public object? Run(Keyspace keyspace, string script, string[] keys, string[] arguments)
    {
        _keyspace = keyspace;
        keyspace.BeginCall();
        Push(keys);
        _lua.SetGlobal("KEYS");
        Push(arguments);
        _lua.SetGlobal("ARGV");
        _lua.RawGetInteger(LuaRegistry.Index, _compiled.GetValue(script, Compile).Value);
        var hasFailed = _lua.PCall(0, 1, 0) != LuaStatus.OK;
        var reply = Pop();
        if (hasFailed && reply is string error)
            throw new InvalidOperationException($"A script failed with a Lua error: {error}");
        return reply;
    }

    public void Dispose() => _lua.Dispose();

    private StrongBox<int> Compile(string script)
    {
        var status = _lua.LoadString(script, "script");
        if (status != LuaStatus.OK)
        {
            var error = (string?)Pop();
            throw new InvalidOperationException(error);
        }

        return new StrongBox<int>(_lua.Ref(LuaRegistry.Index));
    }

    private int RunCommand()
    {
        // The Lua stack is indexed from 1. It contains the command name, followed by the arguments.
        var words = new string[_lua.GetTop() - 1];
        for (var index = 0; index < words.Length; index++)
            words[index] = ReadWord(index + 2);
        Push(_keyspace.Run(ReadWord(1), words));
        return 1;
    }

    private string ReadWord(int index) =>
        _lua.Type(index) == LuaType.Number ? _lua.ToNumber(index).ToString(CultureInfo.InvariantCulture) : _lua.ToString(index, callMetamethod: false);

    private void Push(object? reply)
    {
        switch (reply)
        {
            case string text:
                _lua.PushString(text);
                break;
            case long number:
                _lua.PushInteger(number);
                break;
            case object?[] replies:
                _lua.CreateTable(replies.Length, 0);
                for (var index = 0; index < replies.Length; index++)
                {
                    Push(replies[index]);
                    _lua.RawSetInteger(-2, index + 1);
                }

                break;
            case Status status:
                PushField("ok", status.Text);
                break;
            case ErrorReply error:
                PushField("err", error.Text);
                break;
            default:
                _lua.PushBoolean(false); // Redis converts a null reply to false.
                break;
        }
    }

    private void PushField(string name, string text)
    {
        _lua.CreateTable(0, 1);
        _lua.PushString(text);
        _lua.SetField(-2, name);
    }

    private object? Pop()
    {
        var reply = _lua.Type(-1) switch
        {
            LuaType.String => _lua.ToString(-1, callMetamethod: false),
            LuaType.Number => (long)_lua.ToNumber(-1),
            LuaType.Table => ReadTopTable(),
            _ => null,
        };
        _lua.Pop(1);
        return reply;
    }

    private object ReadTopTable()
    {
        _lua.GetField(-1, "err");
        if (Pop() is string error)
            return new ErrorReply(error);
        var replies = new object?[_lua.RawLen(-1)];
        for (var index = 0; index < replies.Length; index++)
        {
            _lua.RawGetInteger(-1, index + 1);
            replies[index] = Pop();
        }

        return replies;
    }
}

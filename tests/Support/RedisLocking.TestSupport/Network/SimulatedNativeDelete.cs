namespace RedisLocking.TestSupport;

/// <summary>Simulates a server that supports <c>DELEX</c>, <c>DELIFEQ</c>, or neither, and counts the calls.</summary>
/// <param name="command">The initially supported command, or null.</param>
public sealed class SimulatedNativeDelete(string? command) : IConnectionRewriter
{
    private const string CompareAndDeleteScript = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

    private int _calls;
    private int _commandInfoCalls;

    /// <summary>Gets or sets the supported command.</summary>
    public string? Command { get; set; } = command;

    /// <summary>Gets or sets the error that the command returns even though <c>COMMAND INFO</c> lists it.</summary>
    public string? Error { get; set; }

    /// <summary>Gets the number of <c>DELEX</c> and <c>DELIFEQ</c> calls.</summary>
    public int Calls => Volatile.Read(ref _calls);

    /// <summary>Gets the number of <c>COMMAND INFO</c> calls.</summary>
    public int CommandInfoCalls => Volatile.Read(ref _commandInfoCalls);

    byte[] IConnectionRewriter.RewriteRequest(byte[] request)
    {
        switch (RespRequest.Parse(request))
        {
            case ["COMMAND", "INFO", .. var names]:
                Interlocked.Increment(ref _commandInfoCalls);
                return RespRequest.Format(["COMMAND", "INFO", .. names.Select(name => name == Command ? "DEL" : "NO-SUCH-COMMAND")]);
            case ["DELEX", var key, "IFEQ", var value]:
                return RewriteDelete("DELEX", key, value);
            case ["DELIFEQ", var key, var value]:
                return RewriteDelete("DELIFEQ", key, value);
            default:
                return request;
        }
    }

    private byte[] RewriteDelete(string name, string key, string value)
    {
        Interlocked.Increment(ref _calls);
        var error = name == Command ? Error : $"ERR unknown command '{name}'";
        return error is not null
            ? RespRequest.Format("EVAL", "return { err = ARGV[1] }", "0", error)
            : RespRequest.Format("EVAL", CompareAndDeleteScript, "1", key, value);
    }
}

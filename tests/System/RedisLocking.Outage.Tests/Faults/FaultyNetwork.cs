using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Faults;

/// <summary>A proxy that records the Redis calls of one application, and injects a fault at one of them.</summary>
internal sealed class FaultyNetwork : IAsyncDisposable
{
    private const int HashPrefixLength = 8;

    /// <summary>The longest outage that the documented guarantee covers.</summary>
    private static readonly TimeSpan OutageDuration = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly TcpProxy _proxy;
    private readonly List<RedisCall> _calls = [];
    private (RedisCall Call, Fault Fault)? _plan;
    private bool _isRecording;
    private volatile string? _errorReply;
    private volatile Task? _faultCompletion;

    public FaultyNetwork(RedisServer redis) => _proxy = TcpProxy.Start(redis.Port, () => new Connection(this));

    public string Endpoint => _proxy.Endpoint;

    /// <summary>Gets a task that completes when the fault is over, or null if it hasn't been injected.</summary>
    public Task? FaultCompletion => _faultCompletion;

    public void StartRecording((RedisCall Call, Fault Fault)? plan)
    {
        lock (_gate)
        {
            _plan = plan;
            _isRecording = true;
        }
    }

    public RedisCall[] StopRecording()
    {
        lock (_gate)
        {
            _isRecording = false;
            return [.. _calls];
        }
    }

    public ValueTask DisposeAsync() => _proxy.DisposeAsync();

    /// <summary>Returns the <see cref="RedisCall.Command"/> of a request, or null for a command that only manages the connection.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "Redis identifies scripts by their SHA-1 hash.")]
    private static string? FindCommand(string[] request) => request[0] switch
    {
        "EVALSHA" => request[1][..HashPrefixLength],
        "EVAL" => Convert.ToHexStringLower(SHA1.HashData(Encoding.Latin1.GetBytes(request[1])))[..HashPrefixLength],
        "SCAN" or "DELEX" or "DELIFEQ" => request[0],
        _ => null,
    };

    /// <summary>Records a call, and returns the fault that is planned for it, if any.</summary>
    private Fault? Record(string command)
    {
        lock (_gate)
        {
            if (!_isRecording)
                return null;

            var call = new RedisCall(command, _calls.Count(previous => previous.Command == command) + 1);
            _calls.Add(call);
            return call == _plan?.Call ? _plan.Value.Fault : null;
        }
    }

    private void Reset()
    {
        _faultCompletion = Task.CompletedTask;
        _proxy.DropConnections();
    }

    private async Task SilenceAsync()
    {
        _proxy.FreezeConnections();
        _proxy.HoldRequests();
        await Task.Delay(OutageDuration);
        _proxy.PassRequests();
    }

    private async Task RejectCallsAsync(string errorReply)
    {
        _errorReply = errorReply;
        await Task.Delay(OutageDuration);
        _errorReply = null;
    }

    private sealed class Connection(FaultyNetwork network) : IConnectionRewriter
    {
        private volatile bool _resetsAtNextReply;

        public byte[] RewriteRequest(byte[] request)
        {
            if (FindCommand(RespRequest.Parse(request)) is not { } command)
                return request;

            var fault = network.Record(command);
            switch (fault)
            {
                case Fault.ResetBefore:
                    network.Reset();
                    break;
                case Fault.ResetAfter:
                    _resetsAtNextReply = true;
                    break;
                case Fault.Silence:
                    network._faultCompletion = network.SilenceAsync();
                    break;
                case Fault.ReadOnly:
                    network._faultCompletion = network.RejectCallsAsync("READONLY You can't write against a read only replica.");
                    break;
                case Fault.Loading:
                    network._faultCompletion = network.RejectCallsAsync("LOADING Redis is loading the dataset in memory");
                    break;
            }

            // Let Redis return the error, so that the replies stay in order.
            return network._errorReply is { } error ? RespRequest.Format("EVAL", "return redis.error_reply(ARGV[1])", "0", error) : request;
        }

        public ReadOnlyMemory<byte> RewriteReplies(ReadOnlyMemory<byte> bytes)
        {
            if (_resetsAtNextReply)
                network.Reset();
            return bytes;
        }
    }
}

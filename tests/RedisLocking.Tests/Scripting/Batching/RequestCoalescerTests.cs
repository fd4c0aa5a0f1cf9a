using System.Net;
using NSubstitute;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Scripting;

[Tier.Unit]
public sealed class RequestCoalescerTests
{
    private readonly TaskCompletionSource _canReply = new();
    private readonly List<string> _sent = [];
    private readonly RequestCoalescer<string, string> _coalescer;

    public RequestCoalescerTests() => _coalescer = new(maxRequests: 2, (_, requests) =>
    {
        lock (_sent)
            _sent.Add(string.Concat(requests));

        // The request "!" simulates a round that can't be sent.
        ObjectDisposedException.ThrowIf(requests.Contains("!"), this);
        return requests.Select(ReplyAsync);
    });

    [Fact]
    public async Task Request_never_gets_the_reply_of_a_round_that_started_before_it()
    {
        var server = CreateServer(1);
        Task<string>[] replies = [.. "abcd".Select(request => _coalescer.JoinAsync(server, $"{request}"))];
        _sent.ShouldBe(["a"]);

        _canReply.SetResult();

        (await Task.WhenAll(replies).WithTestTimeout()).ShouldBe(["A", "B", "C", "D"]);
        _sent.ShouldBe(["a", "bc", "d"]);
    }

    [Fact]
    public void Unresponsive_server_does_not_delay_requests_to_other_servers()
    {
        _ = _coalescer.JoinAsync(CreateServer(1), "a");
        _ = _coalescer.JoinAsync(CreateServer(2), "b");

        _sent.ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task A_round_that_cannot_be_sent_fails_only_its_requests()
    {
        var server = CreateServer(1);
        _canReply.SetResult();

        await Should.ThrowAsync<ObjectDisposedException>(() => _coalescer.JoinAsync(server, "!"));

        (await _coalescer.JoinAsync(server, "a").WithTestTimeout()).ShouldBe("A");
    }

    private async Task<string> ReplyAsync(string request)
    {
        await _canReply.Task;
        return request.ToUpperInvariant();
    }

    private static IServer CreateServer(int port)
    {
        var server = Substitute.For<IServer>();
        server.EndPoint.Returns(new IPEndPoint(IPAddress.Loopback, port));
        return server;
    }
}

using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Streaming;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Streaming;

/// <summary>Tests how an event stream ends if it's canceled during a write.</summary>
[Tier.Unit]
public sealed class ServerSentEventsTests
{
    private const int OpeningWrite = 1;
    private const int EventWrite = 2;
    private const int Flush = 3;

    private static readonly byte[] Event = "data: 1\n\n"u8.ToArray();

    [Theory]
    [InlineData(OpeningWrite, false)]
    [InlineData(EventWrite, false)]
    [InlineData(Flush, false)]
    [InlineData(OpeningWrite, true)]
    [InlineData(EventWrite, true)]
    [InlineData(Flush, true)]
    public async Task Cancellation_aborts_the_request_only_if_the_write_is_blocked(int canceledOperation, bool isBlocked)
    {
        var events = Channel.CreateUnbounded<byte[]>();
        events.Writer.TryWrite(Event).ShouldBeTrue();
        await using var connection = new FakeConnection(canceledOperation, isBlocked);

        await connection.SendAsync(events.Reader.ReadAllAsync());

        connection.IsAborted.ShouldBe(isBlocked);
    }

    [Fact]
    public async Task Available_events_are_not_sent_after_cancellation()
    {
        await using var connection = new FakeConnection(EventWrite, isBlocked: false);

        await connection.SendAsync(AsyncEnumerable.Repeat(Event, 3));

        Encoding.UTF8.GetString(connection.ToArray()).ShouldBe(": events follow\n\ndata: 1\n\n");
    }

    /// <summary>Cancels the stream during one write or flush. Like Kestrel, it aborts the request if the token of that operation is canceled.</summary>
    private sealed class FakeConnection(int canceledOperation, bool isBlocked) : MemoryStream, IHttpRequestLifetimeFeature
    {
        private readonly TaskCompletionSource _aborted = new();
        private Action? _cancel;
        private int _operationCount;

        public bool IsAborted => _aborted.Task.IsCompleted;

        public CancellationToken RequestAborted { get; set; }

        public async Task SendAsync(IAsyncEnumerable<byte[]> events)
        {
            using var cancellation = new CancellationTokenSource();
            _cancel = cancellation.Cancel;
            var context = new DefaultHttpContext { Response = { Body = this } };
            context.Features.Set<IHttpRequestLifetimeFeature>(this);
            await ServerSentEvents.SendAsync(context.Response, events, new FakeTimeProvider(), cancellation.Token).WithTestTimeout();
        }

        public void Abort() => _aborted.TrySetResult();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Write(buffer.Span);
            return new ValueTask(FlushAsync(cancellationToken));
        }

        public override Task FlushAsync(CancellationToken cancellationToken)
        {
            _operationCount++;
            if (_operationCount != canceledOperation)
                return Task.CompletedTask;

            _cancel!();
            if (cancellationToken.IsCancellationRequested)
                Abort();
            return isBlocked ? _aborted.Task : Task.CompletedTask;
        }
    }
}

using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Holds the body of a response in memory. A body that is too large or a stream of events is passed on as it comes.</summary>
internal sealed class CaptureStream(HttpResponse response, IHttpResponseBodyFeature inner, CapturedHead head, int maxBytes, Action? onStream) : Stream
{
    private const string Events = "text/event-stream";

    private readonly MemoryStream _held = new();

    /// <summary>Whether the client already has a part of the answer.</summary>
    public bool IsPassedOn { get; private set; }

    /// <summary>Whether the parts of the answer reach the client as they come.</summary>
    public bool IsStream { get; private set; }

    /// <summary>Whether no write can complete the response for the client. Without a length, the server sends the end after all middleware.</summary>
    public bool HoldsEnd => !MustPassOn && !(response.ContentLength > maxBytes);

    public ReadOnlyMemory<byte> Held => _held.GetBuffer().AsMemory(0, (int)_held.Length);

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    private bool MustPassOn => IsStream || _held.Length > maxBytes || response.ContentType?.StartsWith(Events, StringComparison.OrdinalIgnoreCase) is true;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (IsPassedOn)
        {
            await inner.Stream.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
            return;
        }

        await head.StartAsync().ConfigureAwait(false);
        _held.Write(buffer.Span);
        await PassOnIfNeededAsync(cancellationToken).ConfigureAwait(false);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        await head.StartAsync().ConfigureAwait(false);
        await PassOnIfNeededAsync(cancellationToken).ConfigureAwait(false);
        if (IsPassedOn)
            await inner.Stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Lets each part reach the client at once.</summary>
    public void BeginStream()
    {
        IsStream = true;
        onStream?.Invoke();
    }

    /// <summary>Sends what is held, if the response turns out to be no answer that can be kept.</summary>
    public async ValueTask PassOnIfNeededAsync(CancellationToken cancellationToken)
    {
        if (IsPassedOn || !MustPassOn)
            return;

        BeginStream(); // It may refuse the stream.
        IsPassedOn = true;
        head.FixIfStarted();
        await inner.Stream.WriteAsync(Held, cancellationToken).ConfigureAwait(false);
        _held.SetLength(0);
    }

    // A synchronous write cannot pass on what is held. The next asynchronous call does.
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        head.StartAsync().GetAwaiter().GetResult();
        if (IsPassedOn)
            inner.Stream.Write(buffer);
        else
            _held.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        head.StartAsync().GetAwaiter().GetResult();
        if (IsPassedOn)
            inner.Stream.Flush();
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}

using System.IO.Pipelines;

namespace RedisLocking.AspNetCore.Responses;

/// <summary>Exposes the response body as a pipe writer that defers the end of the response. See <see cref="DeferredResponse"/>.</summary>
internal sealed class DeferredResponseWriter(DeferredResponse response, PipeWriter inner) : PipeWriter
{
    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        response.PrepareForWrite();
        return inner.GetMemory(sizeHint);
    }

    public override Span<byte> GetSpan(int sizeHint = 0)
    {
        response.PrepareForWrite();
        return inner.GetSpan(sizeHint);
    }

    public override void Advance(int bytes)
    {
        if (!response.DropsBody)
            inner.Advance(bytes);
        response.RecordWrite(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (response.TryDeferFlush())
            return new ValueTask<FlushResult>(default(FlushResult));
        if (response.MightBeComplete())
            return DeferFirstFlushAsync(ReadOnlyMemory<byte>.Empty, cancellationToken);

        response.StartStreaming();
        return inner.FlushAsync(cancellationToken);
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        response.RecordWrite(source.Length);
        if (response.IsFullyWritten)
            return WriteEndAsync(source, cancellationToken);
        if (response.MightBeComplete())
            return DeferFirstFlushAsync(source, cancellationToken);

        response.StartStreaming();
        return inner.WriteAsync(source, cancellationToken);
    }

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    // Completing the writer with an exception aborts the response, so there's no end to defer.
    public override void Complete(Exception? exception = null)
    {
        if (exception is null)
            _ = response.CompleteAsync(); // Only records the completion, so the task is already complete.
        else
            inner.Complete(exception);
    }

    private async ValueTask<FlushResult> DeferFirstFlushAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellationToken)
    {
        await response.DeferFirstFlushAsync(rest, cancellationToken).ConfigureAwait(false);
        return default;
    }

    private async ValueTask<FlushResult> WriteEndAsync(ReadOnlyMemory<byte> end, CancellationToken cancellationToken)
    {
        var immediateLength = response.GetImmediateLength(end.Length);
        if (immediateLength > 0)
            await inner.WriteAsync(end[..immediateLength], cancellationToken).ConfigureAwait(false);
        await response.WriteDeferredAsync(end[immediateLength..], cancellationToken).ConfigureAwait(false);
        return default;
    }
}

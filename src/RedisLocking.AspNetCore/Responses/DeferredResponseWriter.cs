using System.IO.Pipelines;

namespace RedisLocking.AspNetCore.Responses;

/// <summary>Exposes the response body as a pipe writer that defers the end of the response. See <see cref="DeferredResponse"/>.</summary>
internal sealed class DeferredResponseWriter(DeferredResponse response, PipeWriter inner) : PipeWriter
{
    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => response.PrepareForWrite(inner).GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => response.PrepareForWrite(inner).GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        if (!response.DropsBody)
            inner.Advance(bytes);
        response.RecordWriteAndCheckEnd(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (response.TryDeferFlush())
            return new ValueTask<FlushResult>(default(FlushResult));

        return response.MightBeComplete() ? DeferFirstFlushAsync(default, cancellationToken) : response.StartStreaming(inner).FlushAsync(cancellationToken);
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        if (response.RecordWriteAndCheckEnd(source.Length))
            return WriteEndAsync(source, cancellationToken);

        return response.MightBeComplete()
            ? DeferFirstFlushAsync(source, cancellationToken)
            : response.StartStreaming(inner).WriteAsync(source, cancellationToken);
    }

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    // Completing the writer with an exception aborts the response, so there's no end to defer.
    public override void Complete(Exception? exception = null)
    {
        if (exception is null)
            _ = response.CompleteAsync();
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

namespace RedisLocking.AspNetCore.Responses;

/// <summary>Exposes the response body as a stream that defers the end of the response. See <see cref="DeferredResponse"/>.</summary>
internal sealed class DeferredResponseStream(DeferredResponse response, Stream inner) : WriteOnlyStream
{
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        response.RecordWrite(buffer.Length);
        if (response.IsFullyWritten)
            return WriteEndAsync(buffer, cancellationToken);
        if (response.MightBeComplete())
            return response.DeferFirstFlushAsync(buffer, cancellationToken);

        response.StartStreaming();
        return inner.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        if (response.TryDeferFlush())
            return Task.CompletedTask;
        if (response.MightBeComplete())
            return response.DeferFirstFlushAsync(ReadOnlyMemory<byte>.Empty, cancellationToken).AsTask();

        response.StartStreaming();
        return inner.FlushAsync(cancellationToken);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        response.RecordWrite(buffer.Length);
        if (!response.IsFullyWritten)
        {
            response.StartStreaming();
            inner.Write(buffer);
            return;
        }

        var immediateLength = response.GetImmediateLength(buffer.Length);
        if (immediateLength > 0)
            inner.Write(buffer[..immediateLength]);
        response.WriteDeferred(buffer[immediateLength..]);
    }

    public override void Flush()
    {
        if (response.TryDeferFlush())
            return;

        response.StartStreaming();
        inner.Flush();
    }

    private async ValueTask WriteEndAsync(ReadOnlyMemory<byte> end, CancellationToken cancellationToken)
    {
        var immediateLength = response.GetImmediateLength(end.Length);
        if (immediateLength > 0)
            await inner.WriteAsync(end[..immediateLength], cancellationToken).ConfigureAwait(false);
        await response.WriteDeferredAsync(end[immediateLength..], cancellationToken).ConfigureAwait(false);
    }
}

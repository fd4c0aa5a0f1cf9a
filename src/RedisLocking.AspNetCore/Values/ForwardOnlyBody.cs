using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Replaces a buffered request body with a non-seekable stream while a form is parsed. Disposing it restores and rewinds the body.</summary>
/// <remarks>The files of a form that's parsed from a seekable stream share the position of that stream, so a handler can't have two of them open.</remarks>
internal sealed class ForwardOnlyBody : IDisposable
{
    private readonly HttpRequest _request;
    private readonly Stream _buffered;
    private readonly Stream _forwardOnly;
    private readonly long _startPosition;

    public ForwardOnlyBody(HttpRequest request)
    {
        _request = request;
        _buffered = request.Body;
        _startPosition = _buffered.Position;
        _forwardOnly = PipeReader.Create(_buffered, new StreamPipeReaderOptions(leaveOpen: true)).AsStream(leaveOpen: false);
        request.Body = _forwardOnly;
    }

    public void Dispose()
    {
        _forwardOnly.Dispose();
        _buffered.Position = _startPosition;
        _request.Body = _buffered;
    }
}

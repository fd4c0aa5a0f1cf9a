using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.Messages;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>
/// Exposes the current HTTP request to the messages that it sends, such as MediatR requests, so that their lock names can use a claim, a cookie, or a
/// computed value.
/// </summary>
internal sealed class CurrentHttpCaller(IHttpContextAccessor accessor, IOptions<LockingOptions> options) : HttpCaller
{
    protected override bool HasDisconnected => accessor.HttpContext?.HasClientDisconnected() is true;

    public override Func<PlaceholderValue> GetReader(LockPlaceholder placeholder)
    {
        var read = CallerValue.CreateReader(placeholder, options.Value);
        return () => accessor.HttpContext is { } context ? new PlaceholderValue(read(context)) : CreateOutsideRequest(placeholder);
    }
}

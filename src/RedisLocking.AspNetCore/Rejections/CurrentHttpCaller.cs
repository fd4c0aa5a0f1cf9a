using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Gives messages access to the HTTP request that sends them.</summary>
internal sealed class CurrentHttpCaller(IHttpContextAccessor accessor, IOptions<LockingOptions> options) : HttpCaller
{
    protected override bool HasDisconnected => accessor.HttpContext?.HasClientDisconnected() is true;

    public override Func<string?> GetReader(LockPlaceholder placeholder)
    {
        var read = CallerValue.CreateReader(placeholder, options.Value);
        return () => accessor.HttpContext is { } context ? read(context) : null;
    }
}

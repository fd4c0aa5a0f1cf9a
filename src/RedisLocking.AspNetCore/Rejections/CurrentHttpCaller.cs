using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Gives messages access to the HTTP request that sends them.</summary>
internal sealed class CurrentHttpCaller(IHttpContextAccessor current, IOptions<LockingOptions> options) : HttpCaller
{
    protected override bool HasHungUp => current.HttpContext?.HasClientHungUp() is true;

    public override Func<string?> ReaderOf(LockPlaceholder placeholder)
    {
        var read = CallerValue.ReaderOf(placeholder, options.Value);
        return () => current.HttpContext is { } context ? read(context) : null;
    }
}

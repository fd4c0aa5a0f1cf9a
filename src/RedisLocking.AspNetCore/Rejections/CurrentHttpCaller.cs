using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.Rejections;

internal sealed class CurrentHttpCaller(IHttpContextAccessor current) : HttpCaller
{
    protected override bool HasHungUp => current.HttpContext?.HasClientHungUp() is true;
}

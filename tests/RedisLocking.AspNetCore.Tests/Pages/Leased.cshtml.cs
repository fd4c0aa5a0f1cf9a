using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A page that receives the lease in its constructor, a property, a handler parameter, and its view. Tests add its lock.</summary>
[IgnoreAntiforgeryToken]
public sealed class LeasedModel(ILockLease constructorLease) : PageModel
{
    [FromServices]
    public ILockLease? PropertyLease { get; set; }

    public IActionResult OnPost(int id, [FromServices] ILockLease lease) => Content($"{id}: {constructorLease.Name} {PropertyLease?.Name} {lease.Name}");
}

using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>An idempotent page whose key is in the header.</summary>
[Idempotent]
[IgnoreAntiforgeryToken]
public sealed class DonateModel : PageModel
{
    public void OnPost() => ViewData.Clear();
}

using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A page whose form is handled in a fenced transaction.</summary>
[Locked("stock", Methods = ["POST"]), Fenced]
[IgnoreAntiforgeryToken]
public sealed class StockModel : PageModel
{
    public void OnPost() => ViewData.Clear();
}

using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using RedisLocking.AspNetCore.Tests.Values;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A form that signs the user in. Tests add its attributes.</summary>
public sealed class JoinModel(SeenValue seen) : PageModel
{
    [BindProperty]
    public string? Name { get; set; }

    public async Task<IActionResult> OnPostAsync()
    {
        await seen.RecordAsync(Name);
        Response.Cookies.Append("member", Name!);
        return RedirectToPage();
    }
}

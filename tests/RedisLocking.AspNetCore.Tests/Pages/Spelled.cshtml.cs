using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using RedisLocking.AspNetCore.Tests.Values;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A page that binds a value of any supported type. Tests add its routes and locks.</summary>
[IgnoreAntiforgeryToken]
public sealed class SpelledModel(SeenValue seen) : PageModel
{
    [BindProperty]
    public AllTypes Input { get; set; } = new();

    public Task OnPostAsync() => seen.RecordAsync(ModelState.IsValid ? Input.GetSingleValue() : null);
}
